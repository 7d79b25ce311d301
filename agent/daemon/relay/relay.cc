#include "agent/daemon/relay/relay.h"

#include <algorithm>
#include <tuple>
#include <utility>

namespace hapair::agent {
namespace {

using control::v1::PartnerReply;

constexpr Duration kReplyTimeout = std::chrono::seconds(5);
constexpr Duration kTidyInterval = std::chrono::milliseconds(500);
constexpr std::size_t kMaxTickets = 32;

PartnerReply failure(const std::string& problem) {
  PartnerReply reply;
  reply.set_problem(problem);
  return reply;
}

}  // namespace

Relay::Relay(sd_event* loop, const Clock& clock, const ccm::PairConfig& pair, std::uint64_t run_id, Hooks hooks)
    : loop_(loop), clock_(clock), pair_(pair), run_id_(run_id), hooks_(std::move(hooks)) {
  timer_ = call_at(
      loop, Instant::max(),
      [](sd_event_source*, std::uint64_t, void* self) {
        static_cast<Relay*>(self)->tidy();
        return 0;
      },
      this);
}

PartnerReply Relay::ask(const control::v1::PartnerRequest& request) {
  if (request.ticket() == 0) return begin(request.request());
  const auto ticket = tickets_.find(request.ticket());
  if (ticket == tickets_.end())
    return failure(pair_.partner.text() + " did not answer over the rails; see hapair rails");
  PartnerReply reply;
  reply.set_ticket(request.ticket());
  if (std::optional<control::v1::Reply>& answer = ticket->second.reply) {
    *reply.mutable_reply() = std::move(*answer);
    tickets_.erase(ticket);
  }
  return reply;
}

PartnerReply Relay::begin(const control::v1::Request& request) {
  if (tickets_.size() >= kMaxTickets) return failure("too many requests to the partner are pending; try again");
  const std::uint64_t ticket = sequence_ + 1;
  if (const auto opened = want_port(kReplyTimeout); !opened) return failure(opened.error());
  if (const auto sent = send(RelayFrame::Kind::request, ticket, request.SerializeAsString()); !sent)
    return failure(sent.error());
  tickets_[ticket] = {clock_.now() + kReplyTimeout};
  PartnerReply reply;
  reply.set_ticket(ticket);
  return reply;
}

std::expected<void, std::string> Relay::want_port(Duration time) {
  if (auto opened = open_port(); !opened) return opened;
  const bool was_wanted = wanted();
  wanted_until_ = std::max(wanted_until_.value_or(Instant()), clock_.now() + time);
  if (was_wanted) return {};
  call_again_at(timer_, clock_.now() + kTidyInterval);
  hooks_.wanted_changed();
  return {};
}

bool Relay::send_connections(std::optional<std::string> encoded) {
  constexpr Duration kKeepOpen = std::chrono::seconds(60);
  return want_port(kKeepOpen) && encoded && port_->idle() &&
         send(RelayFrame::Kind::connections, 0, std::move(*encoded));
}

bool Relay::send_report(const control::v1::NodeReport& report) {
  return want_port(2 * kReplyTimeout) && port_->idle() && send(RelayFrame::Kind::report, 0, report.SerializeAsString());
}

bool Relay::send_storage_records(std::string encoded) {
  return want_port(2 * kReplyTimeout) && port_->idle() &&
         send(RelayFrame::Kind::storage_records, 0, std::move(encoded));
}

void Relay::on_partner_status(std::uint64_t run_id, bool wants_relay) {
  if (std::exchange(partner_run_id_, run_id) != run_id) partner_sequence_ = 0;
  if (std::exchange(partner_wants_, wants_relay) != wants_relay) call_again_at(timer_, clock_.now());
}

std::expected<void, std::string> Relay::open_port() {
  if (port_ && port_->alive()) return {};
  port_.reset();
  auto port = RelayPort::open(loop_, pair_.ccm_socket(), [this](const std::string& bytes) { on_frame(bytes); });
  if (!port) return std::unexpected("cannot open a port to the partner: " + port.error());
  port_ = std::move(*port);
  return {};
}

// The key file is read each time, because hapaird is not told when the key is rotated.
std::expected<void, std::string> Relay::send(RelayFrame::Kind kind, std::uint64_t ticket, std::string payload) {
  const auto keys = ccm::load_keys(pair_.key_file);
  if (!keys) return std::unexpected(keys.error());
  if (payload.size() > kMaxRelayPayloadBytes) return std::unexpected("the message is too large");
  const RelayFrame frame{kind, ++sequence_, ticket, std::move(payload)};
  const RelayRunIds run_ids{run_id_, partner_run_id_};
  RelaySalt salt{};
  ccm::SystemRandom().fill(salt);
  port_->send(encrypt_frame(frame, run_ids, keys->current, salt));
  return {};
}

void Relay::on_frame(const std::string& bytes) {
  const auto keys = ccm::load_keys(pair_.key_file);
  const auto frame = keys ? open_frame(bytes, {partner_run_id_, run_id_}, keys->link()) : std::nullopt;
  if (!frame || frame->sequence <= partner_sequence_) return;
  partner_sequence_ = frame->sequence;
  if (frame->kind == RelayFrame::Kind::connections) {
    hooks_.connections(frame->payload);
  } else if (frame->kind == RelayFrame::Kind::storage_records) {
    hooks_.storage_records(frame->payload);
  } else if (frame->kind == RelayFrame::Kind::report) {
    if (control::v1::NodeReport report; report.ParseFromString(frame->payload)) hooks_.report(report);
  } else if (frame->kind == RelayFrame::Kind::request) {
    control::v1::Request request;
    // If the reply cannot be sent, the partner's request times out.
    if (request.ParseFromString(frame->payload))
      std::ignore = send(RelayFrame::Kind::reply, frame->ticket, hooks_.answer(request).SerializeAsString());
  } else if (const auto ticket = tickets_.find(frame->ticket); ticket != tickets_.end()) {
    control::v1::Reply reply;
    if (reply.ParseFromString(frame->payload)) ticket->second = {clock_.now() + kReplyTimeout, std::move(reply)};
  }
}

void Relay::tidy() {
  const Instant now = clock_.now();
  const auto lost = [now](const auto& ticket) { return now >= ticket.second.deadline && !ticket.second.reply; };
  // Drop the port and its queue, because a command that was reported as unanswered must not be sent later.
  if (std::ranges::any_of(tickets_, lost)) port_.reset();
  std::erase_if(tickets_, [now](const auto& ticket) { return now >= ticket.second.deadline; });
  if (wanted_until_ && now >= *wanted_until_) {
    wanted_until_.reset();
    hooks_.wanted_changed();
  }
  if (partner_wants_) {
    std::ignore = open_port();  // retried at the next tidy()
  } else if (!wanted_until_) {
    port_.reset();
  }
  if (partner_wants_ || wanted_until_ || !tickets_.empty()) call_again_at(timer_, now + kTidyInterval);
}

}  // namespace hapair::agent
