// Writes a full history for one node: 91 days of three links, and of the named pools, each of which moves twice a day.
//
// usage: history_fill FILE NODE PARTNER POOL...
#include <cstdio>
#include <random>
#include <span>
#include <string>

#include "agent/history/database.h"

namespace {

using namespace hapair;
using namespace std::chrono_literals;
using history::v1::Span;

constexpr std::int64_t kDayS = 86400;
constexpr std::int64_t kUs = 1'000'000;

void add_samples(std::int64_t from_s, std::int64_t to_s, std::int64_t now_s, history::Batch& batch) {
  std::minstd_rand random(static_cast<unsigned>(from_s));
  for (std::int64_t s = from_s; s < to_s; s += now_s - s > 8 * kDayS ? 600 : now_s - s > 3900 ? 30 : 1) {
    for (const char* link : {"rail ib0", "rail ib1", "network lan"}) {
      const Duration trip = 100us + 1us * (random() % 50);
      batch.samples.push_back(
          {link, s, {100, 100 * trip, 3 * trip, 10ms + 1ms * (random() % 9), {}}, random() % 400 / 399});
    }
  }
}

void add_move(const std::string& pool, const char* owner, std::int64_t at_s, std::uint64_t decision,
              history::Batch& batch) {
  Span& down = batch.spans.emplace_back();
  down.set_pool(pool);
  down.set_from_wall_us(at_s * kUs);
  down.set_to_wall_us((at_s + 2) * kUs);
  Span served = down;
  down.set_state(Span::DOWN);
  down.mutable_cause()->set_kind(decision % 7 == 0 ? history::v1::Cause::UNPLANNED : history::v1::Cause::PLANNED);
  down.mutable_cause()->set_text(std::string("moved to ") + owner);
  down.mutable_cause()->set_decision(decision);
  served.set_from_wall_us(down.to_wall_us());
  served.set_to_wall_us((at_s + kDayS / 2) * kUs);
  served.set_owner(owner);
  batch.spans.push_back(served);
  for (int step = 0; step < 60; ++step) {
    control::v1::RecordEntry& event = batch.events.emplace_back();
    event.set_wall_us(at_s * kUs + step);
    event.set_when_ns(event.wall_us());
    event.set_severity("notice");
    event.set_kind("pool-state");
    event.set_pool(pool);
    event.set_decision(decision);
    event.set_boot_id(std::string(36, 'b'));
    event.set_text(pool +
                   ": releasing -> released (epoch 17): the release is on disk, and the partner may take it now");
  }
}

}  // namespace

int main(int argc, char** argv) {
  if (argc < 5) return 2;
  const std::span words(argv, static_cast<std::size_t>(argc));
  auto database = history::Database::open(words[1]);
  const std::int64_t now_s = SystemClock().wall_us() / kUs / 60 * 60;
  std::uint64_t decision = 1'000'000;
  for (std::int64_t half = 0; database && half < 182; ++half) {
    const std::int64_t at_s = now_s - (182 - half) * kDayS / 2;
    history::Batch batch;
    add_samples(at_s, at_s + kDayS / 2, now_s, batch);
    const bool lower_first = std::string(words[2]) < words[3];
    for (const char* pool : words.subspan(4))
      add_move(pool, words[(half % 2 == 0) == lower_first ? 2 : 3], at_s, ++decision, batch);
    if (const auto written = database->write(batch); !written) database = std::unexpected(written.error());
  }
  if (!database) std::fprintf(stderr, "history_fill: %s\n", database.error().text.c_str());
  return database ? 0 : 1;
}
