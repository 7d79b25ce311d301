// The thread that looks at Corosync, over a Corosync of the test's own: what is defined here of its connections takes
// the place of what the library has.
#include "agent/proof/corosync/quorum_watch.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <array>
#include <deque>
#include <mutex>
#include <vector>

#include "agent/proof/corosync/corosync_configuration.h"
#include "agent/proof/corosync/corosync_group.h"
#include "agent/proof/corosync/corosync_votes.h"

namespace hapair::agent {
namespace {

using std::chrono::milliseconds;
using std::chrono::seconds;
using ::testing::Contains;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

struct FakeCorosync {
  std::mutex mutex;  // the thread of the watch is another
  bool runs = true;
  bool dies_at_once = false;  // of every connection that was made
  bool device_votes = true;
  int joins = 0;
  bool in_ring = false;  // the connection was told
  std::deque<std::vector<std::byte>> messages;
} fake;

constexpr std::uint32_t kSelf = 1;

}  // namespace

std::expected<std::unique_ptr<CorosyncGroup>, std::string> CorosyncGroup::join(const std::string&, Events events) {
  const std::lock_guard lock(fake.mutex);
  ++fake.joins;
  if (!fake.runs) return std::unexpected("Corosync does not run");
  fake.in_ring = false;
  fake.messages.clear();
  std::unique_ptr<CorosyncGroup> made(new CorosyncGroup(std::move(events)));
  made->fd_ = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  made->handle_ = 1;
  made->open_ = true;
  made->self_ = {kSelf, 7};
  return made;
}

CorosyncGroup::~CorosyncGroup() {
  if (open_) ::close(fd_);
}

std::expected<void, std::string> CorosyncGroup::dispatch(int) {
  std::deque<std::vector<std::byte>> come;
  bool enters = false;
  {
    const std::lock_guard lock(fake.mutex);
    if (fake.dies_at_once || !fake.runs) return std::unexpected("lost the connection to Corosync");
    come.swap(fake.messages);
    enters = !std::exchange(fake.in_ring, true);
  }
  const std::array<std::uint32_t, 2> nodes{kSelf, 2};
  if (enters) tell_ring({kSelf, 8}, nodes);
  std::uint64_t count = 0;
  [[maybe_unused]] const ssize_t n = ::read(fd_, &count, sizeof count);
  for (const auto& message : come) tell_message(self_, message);
  return {};
}

std::expected<bool, std::string> CorosyncGroup::send(std::span<const std::byte> message) {
  const std::lock_guard lock(fake.mutex);
  fake.messages.emplace_back(message.begin(), message.end());
  const std::uint64_t count = 1;
  [[maybe_unused]] const ssize_t n = ::write(fd_, &count, sizeof count);
  return true;
}

std::expected<std::unique_ptr<CorosyncVotes>, std::string> CorosyncVotes::open() {
  std::unique_ptr<CorosyncVotes> made(new CorosyncVotes);
  made->fd_ = ::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
  return made;
}
CorosyncVotes::~CorosyncVotes() { ::close(fd_); }
std::expected<void, std::string> CorosyncVotes::dispatch() { return {}; }
std::expected<QuorumVotes, std::string> CorosyncVotes::votes() {
  const std::lock_guard lock(fake.mutex);
  const std::uint32_t all = fake.device_votes ? 3 : 2;
  return QuorumVotes{
      .quorate = true, .quorum = 2, .total = all, .device_votes = 1, .device_votes_now = fake.device_votes};
}

std::expected<QuorumConfiguration, std::string> read_quorum_configuration() {
  QuorumConfiguration out;
  out.nodes = {{kSelf, "alpha", 1}, {2, "beta", 1}};
  out.device = QuorumDevice{.model = "net", .algorithm = "ffsplit", .host = "witness", .votes = 1};
  return out;
}

namespace {

class AQuorumWatch : public ::testing::Test {
 protected:
  AQuorumWatch() {
    const std::lock_guard lock(fake.mutex);
    fake.runs = fake.device_votes = true;
    fake.dies_at_once = false;
    fake.joins = 0;
  }
  void start() {
    watch_.emplace(
        QuorumWatchSettings{.group = "hapair", .sides = {.self = "alpha", .partner = "beta", .lease = seconds(60)}});
  }
  // As the arbiter does: what is told of is another sentence. True: a look was completed.
  bool follow(Duration patience) {
    const Instant end = clock_.now() + patience;
    for (Instant now = clock_.now(); now < end; now = clock_.now()) {
      pollfd news{watch_->fd(), POLLIN, 0};
      ::poll(&news, 1, static_cast<int>(std::chrono::ceil<milliseconds>(end - now).count()));
      const QuorumUpdate taken = watch_->take(clock_.now());
      if (std::exchange(trouble_, taken.trouble) != trouble_) told_.push_back(trouble_);
      if (taken.look) return true;
    }
    return false;
  }
  // True: that was told.
  bool follow_to(const std::string& sentence) {
    const Instant end = clock_.now() + seconds(10);
    while (clock_.now() < end && (told_.empty() || told_.back() != sentence)) follow(milliseconds(20));
    return !told_.empty() && told_.back() == sentence;
  }
  void have(bool FakeCorosync::* what, bool value) {
    const std::lock_guard lock(fake.mutex);
    fake.*what = value;
  }
  int joins() {
    const std::lock_guard lock(fake.mutex);
    return fake.joins;
  }

  SystemClock clock_;
  std::optional<QuorumWatch> watch_;
  std::string trouble_;
  std::vector<std::string> told_;
};

TEST_F(AQuorumWatch, tells_of_nothing_where_all_is_well_from_the_start) {
  start();
  EXPECT_TRUE(follow(seconds(10))) << "one look is its own";
  EXPECT_THAT(told_, ElementsAre());
}

TEST_F(AQuorumWatch, does_not_say_that_all_votes_are_there_before_it_has_read_them) {
  have(&FakeCorosync::device_votes, false);
  start();
  EXPECT_TRUE(follow(seconds(10)));
  EXPECT_THAT(told_, ElementsAre(HasSubstr("is not voting for this node")));
  have(&FakeCorosync::runs, false);
  watch_->look();
  EXPECT_TRUE(follow_to("Corosync does not run"));
  have(&FakeCorosync::device_votes, true);
  have(&FakeCorosync::runs, true);
  EXPECT_TRUE(follow(seconds(10))) << "nobody has to ask for a look for it to be known";
  EXPECT_THAT(told_.front(), HasSubstr("is not voting for this node"));
  EXPECT_THAT(told_, Contains("Corosync does not run"));
  EXPECT_EQ(told_.back(), "");
}

TEST_F(AQuorumWatch, tells_once_of_a_corosync_that_takes_it_and_goes_at_once_and_asks_it_less_and_less_often) {
  have(&FakeCorosync::dies_at_once, true);
  start();
  EXPECT_FALSE(follow(milliseconds(1600)));
  EXPECT_THAT(told_, ElementsAre("lost the connection to Corosync"));
  EXPECT_LE(joins(), 3) << "at 0, 250 and 750 ms";
}

}  // namespace
}  // namespace hapair::agent
