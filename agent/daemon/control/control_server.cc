#include "agent/daemon/control/control_server.h"

#include <google/protobuf/stubs/logging.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <ranges>

#include "agent/base/os/printable.h"
#include "agent/core/model/hold_cause.h"
#include "agent/daemon/control/control_rights.h"
#include "agent/daemon/control/shorter_hold.h"
#include "ccm/base/join.h"
#include "ccm/base/unix_socket.h"

namespace hapair::agent {
namespace {

constexpr std::uint32_t kLongestFenceS = 3600;

void tell(const CommandReply& answer, control::v1::Reply& reply) {
  reply.mutable_command()->set_accepted(answer.accepted);
  reply.mutable_command()->set_reason(answer.text);
  reply.mutable_command()->set_decision(answer.decision);
  reply.mutable_command()->set_retry(answer.retry);
  reply.mutable_command()->set_under_way(answer.under_way);
  for (const PoolName& pool : answer.pools) reply.mutable_command()->add_pools(pool.text());
}

CommandReply test_fence(ControlHandler& handler, const control::v1::FenceTestRequest& request, const std::string& by) {
  if (request.has_passed()) return handler.record_fence_test(request, by);
  if (!request.power_off_follows()) return handler.test_fence(printable_line(request.device(), 64));
  handler.expect_power_off();
  return {.accepted = true, .text = "the next power-off is measured"};
}

using control::v1::Error;
using control::v1::Reply;
using control::v1::Request;

constexpr std::size_t kMaxTextBytes = 4000;
constexpr std::size_t kMaxOnBehalfBytes = 128;

Reply reply_now() {
  Reply reply;
  reply.set_protocol(control::kControlProtocol);
  return reply;
}

void set_error(Reply& reply, Error::Code code, const std::string& text) {
  reply.mutable_error()->set_code(code);
  reply.mutable_error()->set_text(text);
}

std::optional<OperatorCommand::Kind> operation_named(std::string_view action) {
  using Kind = OperatorCommand::Kind;
  static const std::map<std::string_view, Kind> kActions{{"pool-stop", Kind::stop_pool},
                                                         {"pool-start", Kind::start_pool},
                                                         {"pool-move", Kind::move_pool},
                                                         {"pool-clear", Kind::clear_pool},
                                                         {"pool-accept-storage", Kind::accept_storage},
                                                         {"pool-maintenance-on", Kind::maintain_pool},
                                                         {"pool-maintenance-off", Kind::resume_pool},
                                                         {"standby-on", Kind::standby_on},
                                                         {"standby-off", Kind::standby_off},
                                                         {"resource-restart", Kind::restart_resource},
                                                         {"resource-cleanup", Kind::cleanup_resource}};
  const auto found = kActions.find(action);
  return found == kActions.end() ? std::nullopt : std::optional(found->second);
}

// A hold keeps only the beginning of this, so the IDs of a program must not displace the person that it acts for.
std::string operator_of(const ControlConnection& connection) {
  const ControlPeer& peer = connection.peer();
  return connection.on_behalf.empty() ? peer.name : peer.account + " for " + connection.on_behalf;
}

// Parses what to disable. If it is invalid, returns empty and sets an error in the reply.
std::optional<Inhibited> inhibited_from(const std::string& word, Reply& reply) {
  for (const Inhibited what : {Inhibited::takeover, Inhibited::giveback, Inhibited::maintenance}) {
    if (text_of(what) == word) return what;
  }
  reply.mutable_command()->set_reason("found \"" + printable_line(word, 64) +
                                      "\"; allowed: takeover, giveback, maintenance");
  return std::nullopt;
}

}  // namespace

control::v1::RecordEntry entry_of(const LoggedRecord& logged) {
  control::v1::RecordEntry entry;
  entry.set_when_ns(ns_of(logged.record.when));
  entry.set_wall_us(logged.wall_us);
  if (logged.boot_id.known()) entry.set_boot_id(logged.boot_id.text());
  entry.set_number(logged.number);
  entry.set_severity(std::string(text_of(logged.record.severity)));
  entry.set_kind(printable_line(logged.record.kind));
  entry.set_pool(logged.record.pool.text());
  entry.set_decision(logged.record.decision);
  entry.set_text(printable_line(logged.record.text, kMaxTextBytes));
  for (const auto& [name, value] : logged.record.fields) {
    auto* field = entry.add_fields();
    field->set_name(printable_line(name));
    field->set_value(printable_line(value, kMaxTextBytes));
  }
  return entry;
}

bool matches(const control::v1::RecordsRequest& filter, const LoggedRecord& logged) {
  if (filter.decision() != 0 && logged.record.decision != filter.decision()) return false;
  if (!filter.pool().empty() && logged.record.pool.view() != filter.pool()) return false;
  return logged.wall_us >= filter.since_wall_us();
}

control::v1::RecordsReply records_matching(control::v1::RecordsRequest filter, const RecordLog& log,
                                           const NodeName& node) {
  if (filter.newest_decision()) {
    // Use the newest event, not the highest number, because an older decision may have continued since.
    const auto newest = std::ranges::find_if(std::views::reverse(log.records()),
                                             [](const LoggedRecord& logged) { return logged.record.decision != 0; });
    const bool none = newest == std::views::reverse(log.records()).end();
    filter.set_decision(none ? UINT64_MAX : newest->record.decision);
  }
  control::v1::RecordsReply reply;
  reply.set_node(node.text());
  for (const LoggedRecord& logged : log.records()) {
    if (matches(filter, logged)) *reply.add_records() = entry_of(logged);
  }
  const auto surplus = reply.records_size() - static_cast<int>(std::min<std::uint32_t>(filter.last(), INT32_MAX));
  if (filter.last() != 0 && surplus > 0) reply.mutable_records()->DeleteSubrange(0, surplus);
  return reply;
}

ControlServer::ControlServer(sd_event* loop, const Clock& clock, ControlOptions options, ControlHandler& handler,
                             const RecordLog& log)
    : loop_(loop),
      clock_(&clock),
      options_(std::move(options)),
      handler_(&handler),
      log_(&log),
      group_(group_named(options_.group)) {}

std::expected<std::unique_ptr<ControlServer>, std::string> ControlServer::open(sd_event* loop, const Clock& clock,
                                                                               ControlOptions options,
                                                                               ControlHandler& handler,
                                                                               const RecordLog& log) {
  // Protobuf would log every malformed request. They are answered and counted instead.
  google::protobuf::SetLogHandler(nullptr);
  std::unique_ptr<ControlServer> server(new ControlServer(loop, clock, std::move(options), handler, log));
  auto socket = server->listen(server->options_.socket_path, server->group_);
  if (!socket) return std::unexpected(socket.error());
  server->socket_ = std::move(*socket);
  if (const auto viewers = group_named(server->options_.view_group)) {
    if (const auto opened = open_to(server->options_.socket_path, *viewers); !opened) server->problem_ = opened.error();
  }
  server->source_ = watch_fd(loop, server->socket_.get(), EPOLLIN, on_connect, server.get());
  if (server->options_.alert_socket_path.empty()) return server;
  auto alerts = server->listen(server->options_.alert_socket_path, group_named(server->options_.alert_group));
  if (!alerts) return std::unexpected(alerts.error());
  server->alert_socket_ = std::move(*alerts);
  server->alert_source_ = watch_fd(loop, server->alert_socket_.get(), EPOLLIN, on_connect, server.get());
  sd_event_source_set_priority(server->alert_source_.get(), SD_EVENT_PRIORITY_IDLE);
  return server;
}

std::expected<Fd, std::string> ControlServer::listen(const std::string& path, std::optional<gid_t> group) {
  const auto failed = [&path](const char* what) {
    return std::unexpected(errno_text("the control socket " + path + " cannot be " + what));
  };
  if (path.size() > kMaxSocketPath) {
    errno = ENAMETOOLONG;
    return failed("made");
  }
  // ccmd usually creates the folder. If this fails, bind reports it.
  ::mkdir(path.substr(0, path.rfind('/')).c_str(), 0755);
  Fd fd = unix_socket(SOCK_STREAM | SOCK_NONBLOCK);
  if (!fd.valid()) return failed("made");
  if (::unlink(path.c_str()) != 0 && errno != ENOENT) return failed("replaced");
  // Set the mode through the umask, so that nobody can connect between bind and chmod.
  const mode_t before = ::umask(0117);
  const bool bound = bind_unix(fd, path);
  ::umask(before);
  if (!bound) return failed("bound");
  if (group && ::chown(path.c_str(), static_cast<uid_t>(-1), *group) != 0) return failed("assigned to its group");
  if (::listen(fd.get(), 16) != 0) return failed("listened on");
  return fd;
}

ControlServer::~ControlServer() {
  if (socket_.valid()) ::unlink(options_.socket_path.c_str());
  if (alert_socket_.valid()) ::unlink(options_.alert_socket_path.c_str());
}

int ControlServer::on_connect(sd_event_source*, int fd, std::uint32_t, void* context) {
  static_cast<ControlServer*>(context)->accept_one(fd);
  return 0;
}

// Each kind of client has its own limit. Root's commands also displace its own followers of events.
bool ControlServer::make_room_for(const ControlPeer& peer) {
  const auto same_kind = [&peer](const auto& entry) {
    const ControlPeer& other = entry.second->peer();
    return other.alerts_only == peer.alerts_only &&
           (peer.alerts_only || (other.is_root == peer.is_root && other.may_act == peer.may_act));
  };
  if (std::cmp_less(std::ranges::count_if(connections_, same_kind),
                    peer.alerts_only ? kMaxAlertClients : kMaxControlClients))
    return true;
  const auto follower =
      std::ranges::find_if(connections_, [&](const auto& entry) { return same_kind(entry) && entry.second->followed; });
  if (!peer.is_root || follower == connections_.end()) return false;
  connections_.erase(follower);
  return true;
}

void ControlServer::accept_one(int listening) {
  const bool alerts_only = listening == alert_socket_.get();
  Fd fd(::accept4(listening, nullptr, nullptr, SOCK_CLOEXEC | SOCK_NONBLOCK));
  if (!fd.valid()) return;
  const int key = fd.get();
  ControlPeer peer = peer_of(key, group_);
  peer.alerts_only = alerts_only;
  if (!make_room_for(peer)) return turn_away(fd, alerts_only);
  connections_[key] = std::make_unique<ControlConnection>(
      loop_, *clock_, std::move(fd), std::move(peer),
      [this](ControlConnection& connection, const std::string& bytes) { return handle(connection, bytes); },
      [this](ControlConnection& connection, std::uint32_t length) {
        counters_.set_oversized(counters_.oversized() + 1);
        Reply reply = reply_now();
        set_error(reply, Error::MALFORMED,
                  "a request of " + std::to_string(length) +
                      " bytes was announced; allowed: " + std::to_string(control::kMaxRequestBytes));
        connection.reply(reply);
      },
      [this](int ended_fd, ControlConnection::Disposition fate) { ended(ended_fd, fate); });
}

void ControlServer::turn_away(const Fd& fd, bool alerts_only) {
  counters_.set_turned_away(counters_.turned_away() + 1);
  Reply reply = reply_now();
  set_error(reply, Error::TOO_MANY,
            alerts_only ? "hapaird is already receiving " + std::to_string(kMaxAlertClients) +
                              " Pacemaker alerts; this one is not logged"
                        : "hapaird already has " + std::to_string(kMaxControlClients) +
                              " control clients; stop one that follows events, or try again");
  const std::string bytes = control::framed(reply);
  // Best effort: a new socket's buffer has room for the reply.
  [[maybe_unused]] const ssize_t n = ::send(fd.get(), bytes.data(), bytes.size(), MSG_DONTWAIT | MSG_NOSIGNAL);
}

void ControlServer::ended(int fd, ControlConnection::Disposition fate) {
  if (fate == ControlConnection::Disposition::slow) counters_.set_slow(counters_.slow() + 1);
  connections_.erase(fd);
}

bool ControlServer::handle(ControlConnection& connection, const std::string& bytes) {
  Request request;
  Reply reply = reply_now();
  bool stays = true;
  if (!request.ParseFromString(bytes)) {
    counters_.set_malformed(counters_.malformed() + 1);
    set_error(reply, Error::MALFORMED, "not a valid request of hapair's control protocol");
    connection.reply(reply);
    return false;
  }
  if (request.protocol() != control::kControlProtocol) {
    set_error(reply, Error::PROTOCOL,
              "this hapaird uses version " + std::to_string(control::kControlProtocol) +
                  " of the control protocol, but the request uses version " + std::to_string(request.protocol()) +
                  "; use the matching hapair command");
    connection.reply(reply);
    return false;
  }
  if (connection.peer().alerts_only) {
    if (request.has_cluster_alert()) {
      take_alert(request.cluster_alert(), reply);
    } else {
      counters_.set_not_permitted(counters_.not_permitted() + 1);
      set_error(reply, Error::NOT_PERMITTED,
                options_.alert_socket_path + " accepts only Pacemaker alerts; use " + options_.socket_path);
    }
    connection.reply(reply);
    return false;
  }
  connection.on_behalf = printable_line(request.on_behalf(), kMaxOnBehalfBytes);
  connection.without_options = request.without_options();
  if (connection.peer().may_act && may_shorten_hold(request)) {
    if (const std::string why = shorter_hold_refusal(request, handler_->status()); !why.empty()) {
      reply.mutable_command()->set_reason(why);
      connection.reply(reply);
      return true;
    }
  }
  switch (request.what_case()) {
    case Request::kStatus:
      if (request.status().health_only()) {
        *reply.mutable_status()->mutable_health() = handler_->status().health();
        break;
      }
      *reply.mutable_status() = handler_->status();
      *reply.mutable_status()->mutable_control() = counters();
      if (request.status().clients()) handler_->add_clients(*reply.mutable_status());
      break;
    case Request::kFleet:
      *reply.mutable_fleet() = handler_->fleet();
      break;
    case Request::kRails:
      *reply.mutable_rails() = handler_->rails();
      break;
    case Request::kHistory:
      *reply.mutable_history() = handler_->history(request.history());
      break;
    case Request::kRecords:
      *reply.mutable_records() = records_matching(request.records(), *log_, options_.node);
      break;
    case Request::kFollow:
      follow(connection, request.follow(), reply);
      break;
    case Request::kTakeover:
      act(connection,
          {.kind = OperatorCommand::Kind::takeover,
           .force = request.takeover().force(),
           .ignore_vetoes = request.takeover().ignore_vetoes(),
           .reason = printable_line(request.takeover().reason(), kReasonBytes)},
          request.takeover().pools(), reply);
      break;
    case Request::kGiveback:
      act(connection,
          {.kind = OperatorCommand::Kind::giveback,
           .ignore_vetoes = request.giveback().ignore_vetoes(),
           .reason = printable_line(request.giveback().reason(), kReasonBytes)},
          request.giveback().pools(), reply);
      break;
    case Request::kResetState:
      act(connection, {.kind = OperatorCommand::Kind::reset_record}, {}, reply);
      break;
    case Request::kInhibit:
      inhibit(connection, request.inhibit(), reply);
      break;
    case Request::kAllow:
      if (const auto what = inhibited_from(request.allow().what(), reply)) {
        act(connection, {.kind = OperatorCommand::Kind::allow, .what = *what}, {}, reply);
      }
      break;
    case Request::kConfirmDown:
      act(connection,
          {.kind = OperatorCommand::Kind::confirm_down,
           .force = request.confirm_down().force(),
           .partner = printable_line(request.confirm_down().partner(), 64)},
          {}, reply);
      break;
    case Request::kCluster: {
      google::protobuf::RepeatedPtrField<std::string> pool;
      *pool.Add() = request.cluster().pool();
      OperatorCommand order{.kind = request.cluster().promote() ? OperatorCommand::Kind::promote
                                                                : OperatorCommand::Kind::demote};
      if (request.cluster().seconds() != 0) order.length = std::chrono::seconds(request.cluster().seconds());
      order.above = Epoch(request.cluster().above());
      act(connection, std::move(order), pool, reply);
      break;
    }
    case Request::kClusterFence:
      if (may_act(connection, reply)) {
        const auto seconds = std::clamp(request.cluster_fence().seconds(), 1U, kLongestFenceS);
        tell(handler_->fence_partner(connection.peer().name, std::chrono::seconds(seconds)), reply);
      }
      break;
    case Request::kClusterAlert:
      if (may_act(connection, reply)) take_alert(request.cluster_alert(), reply);
      break;
    case Request::kReload:
      if (may_act(connection, reply)) tell(handler_->reload(connection.peer().name), reply);
      break;
    case Request::kReloadPlan:
      if (may_act(connection, reply)) tell(handler_->plan_reload(), reply);
      break;
    case Request::kOperation:
      if (may_act(connection, reply)) operate(request, operator_of(connection), reply);
      break;
    case Request::kPartner:
      pass_on(connection, request.partner(), reply);
      break;
    case Request::kFenceTest:
      if (may_act(connection, reply)) tell(test_fence(*handler_, request.fence_test(), operator_of(connection)), reply);
      break;
    case Request::kWatchdogTest:
      if (may_act(connection, reply)) {
        const Duration reset = std::chrono::milliseconds(request.watchdog_test().reset_ms());
        tell(handler_->record_watchdog_test(reset == Duration{} ? std::nullopt : std::optional(reset),
                                            operator_of(connection)),
             reply);
      }
      break;
    case Request::kDrill:
      if (may_act(connection, reply)) {
        tell(handler_->drill({.by = connection.peer().name,
                              .drill = printable_line(request.drill().drill(), 64),
                              .fault = printable_line(request.drill().fault(), 64),
                              .text = printable_line(request.drill().text(), kMaxTextBytes)}),
             reply);
      }
      break;
    case Request::WHAT_NOT_SET:
      counters_.set_malformed(counters_.malformed() + 1);
      set_error(reply, Error::MALFORMED, "this hapaird does not know the request");
      stays = false;
      break;
  }
  connection.reply(reply);
  return stays;
}

void ControlServer::inhibit(ControlConnection& connection, const control::v1::InhibitRequest& request, Reply& reply) {
  const auto what = inhibited_from(request.what(), reply);
  if (!what) return;
  OperatorCommand command{.kind = OperatorCommand::Kind::inhibit,
                          .what = *what,
                          .reason = printable_line(request.reason()),
                          .cause = cause_of(request)};
  if (request.seconds() != 0) command.length = std::chrono::seconds(request.seconds());
  act(connection, std::move(command), {}, reply);
}

void ControlServer::take_alert(const control::v1::ClusterAlertRequest& request, Reply& reply) {
  const auto alert = alert_of(request);
  tell(alert ? handler_->cluster_alert(*alert) : CommandReply{.accepted = false, .text = alert.error()}, reply);
}

bool ControlServer::may_act(const ControlConnection& connection, Reply& reply) {
  if (connection.peer().may_act) return true;
  counters_.set_not_permitted(counters_.not_permitted() + 1);
  set_error(
      reply, Error::NOT_PERMITTED,
      "this command needs root or membership in the group " + options_.group + "; you are " + connection.peer().name);
  return false;
}

void ControlServer::act(ControlConnection& connection, OperatorCommand command,
                        const google::protobuf::RepeatedPtrField<std::string>& pools, Reply& reply) {
  if (!may_act(connection, reply)) return;
  command.by = operator_of(connection);
  command.without_options = connection.without_options;
  run(std::move(command), pools, reply);
}

void ControlServer::operate(const Request& whole, const std::string& by, Reply& reply) {
  const control::v1::OperationRequest& request = whole.operation();
  const auto kind = operation_named(request.action());
  if (!kind) return reply.mutable_command()->set_reason("unknown operation " + printable_line(request.action(), 64));
  google::protobuf::RepeatedPtrField<std::string> pools;
  if (!request.action().starts_with("standby")) *pools.Add() = request.pool();
  run({.kind = *kind,
       .by = by,
       .ignore_vetoes = request.ignore_vetoes(),
       .reason = printable_line(request.reason(), kReasonBytes - 4),
       .length = request.seconds() == 0 ? std::nullopt : std::optional(std::chrono::seconds(request.seconds())),
       .node = printable_line(request.node(), 64),
       .resource = printable_line(request.resource(), 64),
       .cause = cause_of(request),
       .without_options = whole.without_options()},
      pools, reply);
}

void ControlServer::pass_on(const ControlConnection& connection, control::v1::PartnerRequest request, Reply& reply) {
  const bool is_read_only = request.ticket() != 0 || request.request().has_status() ||
                            request.request().has_records() || request.request().has_history();
  if (!is_read_only && !may_act(connection, reply)) return;
  // Readers get half of the relay's tickets, which last for at most this long.
  constexpr std::size_t kMostReaderTickets = 16;
  constexpr Duration kTicketTime = std::chrono::seconds(11);
  const bool counts = !connection.peer().may_act && request.ticket() == 0;
  std::erase_if(reader_tickets_, [now = clock_->now()](const auto& ticket) { return ticket.second <= now; });
  if (counts && reader_tickets_.size() >= kMostReaderTickets)
    return reply.mutable_partner()->set_problem("too many requests to the partner are pending; try again");
  // A reader must not collect the reply to an operator's command.
  if (!connection.peer().may_act && request.ticket() != 0 && !reader_tickets_.contains(request.ticket()))
    return reply.mutable_partner()->set_problem("the partner did not answer; try again");
  request.mutable_request()->set_on_behalf(operator_of(connection) + " on " + options_.node.text());
  *reply.mutable_partner() = handler_->ask_partner(request);
  if (counts && reply.partner().ticket() != 0) reader_tickets_[reply.partner().ticket()] = clock_->now() + kTicketTime;
  if (reply.partner().has_reply()) reader_tickets_.erase(request.ticket());
}

Reply ControlServer::answer_partner(const Request& request) {
  Reply reply = reply_now();
  if (request.has_status()) {
    *reply.mutable_status() = handler_->status();
  } else if (request.has_records()) {
    *reply.mutable_records() = records_matching(request.records(), *log_, options_.node);
    reply.mutable_records()->set_now_wall_us(clock_->wall_us());
  } else if (request.has_history()) {
    *reply.mutable_history() = handler_->history(request.history());
  } else if (request.operation().action().starts_with("resource-")) {
    operate(request, printable_line(request.on_behalf(), kMaxOnBehalfBytes), reply);
  } else {
    set_error(reply, Error::NOT_PERMITTED, "run this command on " + options_.node.text() + " itself");
  }
  return reply;
}

void ControlServer::run(OperatorCommand command, const google::protobuf::RepeatedPtrField<std::string>& pools,
                        Reply& reply) {
  for (const std::string& name : pools) {
    const auto it = std::ranges::find_if(options_.pools, [&](const PoolName& pool) { return pool.view() == name; });
    if (it == options_.pools.end()) {
      std::string known;
      for (const PoolName& pool : options_.pools) append_item(known, pool.text());
      reply.mutable_command()->set_reason("unknown pool " + printable_line(name, 64) +
                                          "; this pair's pools are: " + known);
      return;
    }
    const auto index = static_cast<PoolIndex>(it - options_.pools.begin());
    if (std::ranges::find(command.pools, index) == command.pools.end()) command.pools.push_back(index);
  }
  tell(handler_->command(command), reply);
}

void ControlServer::follow(ControlConnection& connection, const control::v1::FollowRequest& request, Reply& reply) {
  control::v1::RecordsRequest filter = request.filter();
  *reply.mutable_records() = records_matching(filter, *log_, options_.node);
  connection.followed = filter;
}

void ControlServer::publish(const LoggedRecord& record) {
  Reply reply = reply_now();
  *reply.mutable_followed() = entry_of(record);
  for (const auto& [fd, connection] : connections_) {
    if (connection->followed && matches(*connection->followed, record)) connection->follow_with(reply);
  }
}

control::v1::ControlCounters ControlServer::counters() const {
  control::v1::ControlCounters out = counters_;
  out.set_clients(connections_.size());
  return out;
}

}  // namespace hapair::agent
