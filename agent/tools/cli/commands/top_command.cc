#include "agent/tools/cli/commands/definitions.h"

#include <optional>

#include "agent/tools/cli/commands/screen.h"
#include "agent/tools/render/answer.h"
#include "agent/tools/render/top_text.h"

namespace hapair::cli {
namespace {

using control::v1::Request;

constexpr Duration kEvery = std::chrono::milliseconds(500);
constexpr std::uint32_t kMostRecords = 200;  // more than any screen has lines

// Reuses one connection while it lasts.
class StatusPoller {
 public:
  explicit StatusPoller(const Common& common) : common_(&common) {}

  std::expected<void, Failure> look(TopView& view) {
    if (!client_) {
      auto client = connect(*common_, kWaitLimit);
      if (!client) return std::unexpected(client.error());
      client_.emplace(std::move(*client));
    }
    Request status;
    status.mutable_status();
    Request records;
    records.mutable_records()->set_last(kMostRecords);
    auto seen = client_->ask(status);
    auto reported = seen ? client_->ask(records) : std::unexpected(seen.error());
    if (!reported) {
      client_.reset();
      return std::unexpected(reported.error());
    }
    view.status = std::move(*seen->mutable_status());
    view.records = std::move(*reported->mutable_records());
    return {};
  }

 private:
  const Common* common_;
  std::optional<ControlClient> client_;
};

}  // namespace

Exit show_top(const Common& common) {
  if (const std::string why = Screen::missing(); !why.empty()) {
    return complain(common, {Exit::usage, why + "; use hapair status or hapair events --follow instead"});
  }
  StatusPoller asker(common);
  TopView view;
  // Connect before switching screens, so that an error stays visible.
  if (const auto first = asker.look(view); !first) return complain(common, first.error());
  auto screen = Screen::open();
  if (!screen) return complain(common, {Exit::failed, screen.error()});
  while (true) {
    const Screen::Size size = screen->size();
    screen->draw(top_lines(view, size.rows, {.colour = screen->coloured(), .width = size.columns}));
    const Screen::Event event = screen->wait(kEvery);
    if (event == Screen::Event::end) return Exit::ok;
    if (event == Screen::Event::resized) continue;
    const auto seen = asker.look(view);
    view.problem = seen ? "" : seen.error().text;
  }
}

}  // namespace hapair::cli
