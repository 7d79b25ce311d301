#include "agent/types/files/name_relay.h"

#include <arpa/inet.h>
#include <arpa/nameser.h>
#include <fcntl.h>
#include <resolv.h>
#include <sched.h>
#include <sys/socket.h>
#include <unistd.h>
#include <atomic>
#include <chrono>
#include <future>
#include <optional>
#include <thread>
#include <utility>
#include "agent/types/files/saved_answers.h"

namespace hapair::files {
namespace {

using std::chrono::milliseconds;

constexpr int kMostQueries = 200;
constexpr milliseconds kWaitWithSavedAnswer{500};
constexpr milliseconds kWaitWithoutSavedAnswer{4000};  // less than the resolver's timeout of 5 s
constexpr milliseconds kWaitWhileDown{100};
constexpr std::size_t kCodeByte = 3;

int code_of(const std::string& answer) { return answer[kCodeByte] & 0x0f; }

Fd open_for_reading(const std::string& path) { return Fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC)); }

// Reads the node's resolv.conf each time, so that a change applies at once.
std::optional<std::string> ask_name_servers(const std::string& query, int node_network) {
  struct __res_state state{};
  if (::setns(node_network, CLONE_NEWNET) != 0 || ::res_ninit(&state) != 0) return std::nullopt;
  state.retrans = 1;  // in seconds, so that a second name server is reached in time
  std::string answer(NS_MAXMSG, '\0');
  const int length =
      ::res_nsend(&state, reinterpret_cast<const unsigned char*>(query.data()), static_cast<int>(query.size()),
                  reinterpret_cast<unsigned char*>(answer.data()), static_cast<int>(answer.size()));
  ::res_nclose(&state);
  if (length < NS_HFIXEDSZ) return std::nullopt;
  answer.resize(static_cast<std::size_t>(length));
  if (code_of(answer) != ns_r_noerror && code_of(answer) != ns_r_nxdomain) return std::nullopt;
  return answer;
}

std::string server_failure(std::string query) {
  query[2] = static_cast<char>(query[2] | 0x80);
  query[kCodeByte] = static_cast<char>(0x80 | ns_r_servfail);
  return query;
}

class NameRelay {
 public:
  NameRelay(Fd socket, Fd node_network, Fd answers, Fd marks)
      : socket_(std::move(socket)),
        node_network_(std::move(node_network)),
        marks_(std::move(marks)),
        saved_(std::move(answers)) {}

  [[noreturn]] void run() {
    while (true) {
      std::string query(NS_PACKETSZ, '\0');
      sockaddr_in sender{};
      socklen_t size = sizeof sender;
      const ssize_t length =
          ::recvfrom(socket_.get(), query.data(), query.size(), 0, reinterpret_cast<sockaddr*>(&sender), &size);
      query.resize(length > 0 ? static_cast<std::size_t>(length) : 0);
      const auto question = question_in(query);
      if (!question) continue;
      if (queries_ >= kMostQueries) {
        reply(*question, query, saved_.find(*question), sender);
        continue;
      }
      ++queries_;
      std::thread(&NameRelay::answer, this, *question, std::move(query), sender).detach();
    }
  }

 private:
  void answer(const DnsQuestion& question, const std::string& query, sockaddr_in sender) {
    const std::shared_future<std::optional<std::string>> asked =
        std::async(std::launch::async, ask_name_servers, query, node_network_.get());
    const std::optional<std::string> saved = saved_.find(question);
    const milliseconds wait = down_   ? (saved ? milliseconds(0) : kWaitWhileDown)
                              : saved ? kWaitWithSavedAnswer
                                      : kWaitWithoutSavedAnswer;
    const bool in_time = asked.wait_for(wait) == std::future_status::ready && asked.get();
    if (!in_time) down_ = true;
    reply(question, query, in_time ? asked.get() : saved, sender);
    if (const std::optional<std::string>& fresh = asked.get()) {
      down_ = false;
      code_of(*fresh) == ns_r_noerror ? saved_.save(question, *fresh) : saved_.forget(question);
    }
    --queries_;
  }

  void reply(const DnsQuestion& question, const std::string& query, const std::optional<std::string>& answer,
             sockaddr_in to) const {
    if (!answer && question.type == ns_t_ptr)
      Fd(::openat(marks_.get(), "unanswered", O_WRONLY | O_CREAT | O_CLOEXEC, 0600)).reset();
    const std::string message = answer ? query.substr(0, 2) + answer->substr(2) : server_failure(query);
    ::sendto(socket_.get(), message.data(), message.size(), 0, reinterpret_cast<sockaddr*>(&to), sizeof to);
  }

  Fd socket_;
  Fd node_network_;
  Fd marks_;
  SavedAnswers saved_;
  std::atomic<int> queries_ = 0;
  std::atomic<bool> down_ = false;  // the last query was not answered in time
};

}  // namespace

std::expected<void, std::string> start_name_relay(const RelayPlaces& places) {
  Fd socket(::socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const sockaddr_in address{AF_INET, htons(NS_DEFAULTPORT), {htonl(INADDR_LOOPBACK)}, {}};
  if (::bind(socket.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address) != 0)
    return std::unexpected(errno_text("cannot listen for DNS queries"));
  Fd answers = open_for_reading(places.answers);
  Fd marks = open_for_reading(places.marks);
  const pid_t child = ::fork();
  if (child < 0) return std::unexpected(errno_text("cannot start the relay"));
  if (child > 0) return {};
  ::setsid();
  const Fd nothing(::open("/dev/null", O_RDWR | O_CLOEXEC));
  for (const int stream : {STDIN_FILENO, STDOUT_FILENO, STDERR_FILENO}) ::dup2(nothing.get(), stream);
  if (::setns(places.node_mounts, CLONE_NEWNS) != 0) ::_exit(1);
  Fd network(places.node_network);
  NameRelay(std::move(socket), std::move(network), std::move(answers), std::move(marks)).run();
}

}  // namespace hapair::files
