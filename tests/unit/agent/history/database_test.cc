#include "agent/history/database.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <sstream>
#include <thread>

#include "agent/history/history_store.h"
#include "tests/unit/agent/temp_folder.h"

namespace hapair::history {
namespace {

using namespace std::chrono_literals;
using testing::ElementsAre;
using testing::HasSubstr;

constexpr std::int64_t kNowS = 1'800'000'000;
constexpr std::int64_t kUs = 1'000'000;

control::v1::RecordEntry event_at(std::int64_t wall_us, const std::string& text, const char* severity = "info") {
  control::v1::RecordEntry event;
  event.set_wall_us(wall_us);
  event.set_text(text);
  event.set_severity(severity);
  return event;
}

v1::Query everything(std::int64_t last_s) {
  v1::Query query;
  query.set_from_wall_us((kNowS - last_s) * kUs);
  query.set_to_wall_us(kNowS * kUs);
  query.set_spans(true);
  query.set_link_points(600);
  query.mutable_events();
  return query;
}

class DatabaseTest : public testing::Test {
 protected:
  void write(const Batch& batch) { ASSERT_TRUE(Database::open(path_).value().write(batch)); }
  v1::NodeHistory read(const v1::Query& query) {
    return Database::open(path_).value().read(query, kNowS * kUs).value();
  }
  std::vector<std::string> texts(const v1::Query& query) {
    std::vector<std::string> found;
    const v1::NodeHistory history = read(query);
    for (const auto& event : history.events()) found.push_back(event.text());
    return found;
  }
  static v1::NodeHistory ask(HistoryStore& store) {
    control::v1::HistoryRequest request;
    request.set_query(everything(60).SerializeAsString());
    control::v1::HistoryReply reply = store.ask(request);
    for (request.set_ticket(reply.ticket()); reply.ticket() != 0; std::this_thread::sleep_for(1ms))
      reply = store.ask(request);
    v1::NodeHistory history;
    EXPECT_TRUE(reply.has_answer() && history.ParseFromString(reply.answer())) << reply.problem();
    return history;
  }

  test::TempFolder folder_;
  std::string path_ = folder_ / "history.db";
};

TEST_F(DatabaseTest, OneSilenceShowsAtEveryScale) {
  write({.samples = {{"rail main", kNowS - 20, {100, 10ms, 1ms, 20ms, {}}, 0},
                     {"rail main", kNowS - 19, {100, 30ms, 9ms, 4s, 4s}, 7}}});
  EXPECT_THAT(read(everything(60)).links(0).silence_ms(), ElementsAre(20, 4000));
  for (const std::int64_t last_s : {86400, 90 * 86400}) {
    const v1::LinkSeries series = read(everything(last_s)).links(0);
    EXPECT_THAT(series.silence_ms(), ElementsAre(4000));
    EXPECT_THAT(series.mean_ns(), ElementsAre(200'000));
    EXPECT_THAT(series.max_ns(), ElementsAre(9'000'000));
    EXPECT_THAT(series.lost(), ElementsAre(7));
  }
}

TEST_F(DatabaseTest, SecondsAreKeptForAnHour) {
  Batch batch;
  for (std::int64_t s = kNowS - 5000; s < kNowS; ++s) batch.samples.push_back({"rail main", s, {}, 1});
  write(batch);
  EXPECT_EQ(read(everything(3600)).links(0).time_s_size(), 600);
  EXPECT_EQ(SqlConnection(path_).number("SELECT count(*) FROM links WHERE step_s = 1"), 3900);
  EXPECT_EQ(SqlConnection(path_).number("SELECT sum(lost) FROM links WHERE step_s = 30"), 5000);
}

TEST_F(DatabaseTest, AClockInTheFutureErasesNothing) {
  write({.samples = {{"rail main", kNowS - 20, {}, 1}}, .events = {event_at(kNowS * kUs, "kept")}});
  write({.samples = {{"rail main", 2 * kNowS, {}, 2}}, .events = {event_at(2 * kNowS * kUs, "later")}});
  EXPECT_THAT(read(everything(60)).links(0).lost(), ElementsAre(1));
  EXPECT_THAT(texts(everything(60)), ElementsAre("kept"));
}

TEST_F(DatabaseTest, ReplayedEventsAreNotDoubled) {
  const auto first = event_at(kNowS * kUs - 2, "first");
  write({.events = {first}});
  write({.events = {first, event_at(kNowS * kUs - 1, "second")}, .replays_events = true});
  EXPECT_THAT(texts(everything(60)), ElementsAre("first", "second"));
}

TEST_F(DatabaseTest, SearchTextIsOnlyText) {
  write({.events = {event_at(kNowS * kUs - 3, "Fence failed", "error"), event_at(kNowS * kUs - 2, "90 % full"),
                    event_at(kNowS * kUs - 1, "fence confirmed")}});
  v1::Query query = everything(60);
  query.mutable_events()->set_text("FENCE");
  EXPECT_THAT(texts(query), ElementsAre("Fence failed", "fence confirmed"));
  query.mutable_events()->set_last(1);
  EXPECT_TRUE(read(query).more_events());
  query.mutable_events()->set_problems(true);
  EXPECT_THAT(texts(query), ElementsAre("Fence failed"));
  query.mutable_events()->Clear();
  query.mutable_events()->set_text("%");
  EXPECT_THAT(texts(query), ElementsAre("90 % full"));
}

TEST_F(DatabaseTest, AnswersOnTheAskingNodesClock) {
  write({.events = {event_at((kNowS + 3600) * kUs - 5, "an hour ahead")}});
  v1::Query query = everything(60);
  query.set_ahead_us(3600 * kUs);
  EXPECT_EQ(read(query).events(0).wall_us(), kNowS * kUs - 5);
}

TEST_F(DatabaseTest, AFloodOfEventsStaysWithinTheSize) {
  auto database = Database::open(path_);
  for (int i = 0; i < 200; ++i)
    ASSERT_TRUE(database->write({.events = {100, event_at(kNowS * kUs - 200 + i, std::string(3500, 'x'))}}));
  EXPECT_LE(std::filesystem::file_size(path_) + std::filesystem::file_size(path_ + "-wal"), 50'000'000U);
  EXPECT_EQ(database->read(everything(60), kNowS * kUs)->events().rbegin()->wall_us(), kNowS * kUs - 1);
}

TEST_F(DatabaseTest, OpensVersion1) {
  folder_.write("history.db", "");
  std::vector<std::string> statements;
  std::istringstream lines(test::content_of(HAPAIR_HISTORY_1));
  for (std::string line; std::getline(lines, line);) statements.push_back(line);
  {
    SqlConnection sql(path_);
    for (const std::string& statement : statements) sql.run(statement.c_str());
    ASSERT_FALSE(sql.take_error());
  }
  const v1::NodeHistory history = read(everything(60));
  EXPECT_EQ(history.spans(0).ShortDebugString(),
            R"(pool: "a" from_wall_us: 1 to_wall_us: 2 state: DOWN owner: "o" )"
            R"(cause { kind: PLANNED text: "t" by: "b" reason: "r" decision: 7 })");
  EXPECT_THAT(history.links(0).mean_ns(), ElementsAre(50));
  EXPECT_EQ(history.events(0).ShortDebugString(), R"(wall_us: 5 severity: "info" kind: "k" decision: 7 text: "text")");
}

TEST_F(DatabaseTest, ADamagedFileIsSetAside) {
  folder_.write("history.db", std::string(8192, 'x'));
  const SystemClock clock;
  HistoryStore store(path_, "alpha", clock);
  store.add({.events = {event_at(kNowS * kUs, "new")}});
  ask(store);
  EXPECT_THAT(store.take_problem().value_or(""), HasSubstr("a new history begins"));
  store.add({});
  EXPECT_EQ(ask(store).events_size(), 1);
  EXPECT_EQ(test::content_of(path_ + ".damaged").size(), 8192U);
}

TEST_F(DatabaseTest, ADeletedFileIsCreatedAgain) {
  const SystemClock clock;
  HistoryStore store(path_, "alpha", clock);
  store.add({.events = {event_at(kNowS * kUs, "old")}});
  ask(store);
  std::filesystem::remove(path_);
  store.add({.events = {event_at(kNowS * kUs, "new")}});
  EXPECT_EQ(ask(store).events_size(), 1);
  EXPECT_TRUE(std::filesystem::exists(path_));
}

TEST_F(DatabaseTest, BatchesWaitUntilTheFileCanBeWritten) {
  const SystemClock clock;
  HistoryStore store(folder_ / "later/history.db", "alpha", clock);
  store.add({.events = {event_at(kNowS * kUs, "early")}});
  EXPECT_THAT(ask(store).problem(), HasSubstr("cannot be used"));
  EXPECT_TRUE(store.take_problem());
  ask(store);
  EXPECT_FALSE(store.take_problem());
  std::filesystem::create_directory(folder_ / "later");
  const v1::NodeHistory history = ask(store);
  EXPECT_EQ(history.events_size(), 1);
  EXPECT_EQ(history.problem(), "");
}

}  // namespace
}  // namespace hapair::history
