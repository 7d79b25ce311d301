// Feeds the history with this node's heartbeats, events and view of the pools, and logs the links' near misses.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <vector>

#include "agent/base/events/record_log.h"
#include "agent/config/agent_config.h"
#include "agent/daemon/partner_link.h"
#include "agent/health/facts.h"
#include "agent/history/history_store.h"
#include "agent/history/near_misses.h"
#include "agent/history/pool_recorder.h"

namespace hapair::agent {

class HistoryService {
 public:
  struct Hooks {
    std::function<control::v1::StatusReply()> status;  // with its health
    std::function<void(Record)> log;
  };

  // The references outlive this. The events of `log` that the history lacks are added to it.
  HistoryService(sd_event* loop, const Clock& clock, const AgentConfig& config, PartnerLink& link, const RecordLog& log,
                 Hooks hooks);
  HistoryService(const HistoryService&) = delete;
  HistoryService& operator=(const HistoryService&) = delete;
  ~HistoryService();

  void note(const control::v1::RecordEntry& event);
  void partner_published(const PartnerView& view);
  // Call every second. The status has its health.
  void poll(const control::v1::StatusReply& status);
  control::v1::HistoryReply ask(const control::v1::HistoryRequest& request);
  [[nodiscard]] std::vector<LocalFacts::UnsteadyLink> unsteady_links() const;

 private:
  struct Link {
    history::NearMisses near_misses;
    std::optional<std::uint64_t> lost;  // ccmd's counter at the last poll
  };

  void observe_soon();
  void observe(const control::v1::StatusReply& status);
  void sample_links(const control::v1::StatusReply& status);
  void sample_link(const std::string& name, const history::LinkReading& reading, std::uint64_t lost,
                   const history::LinkContext& context);
  void flush();

  sd_event* loop_;
  const Clock& clock_;
  PartnerLink& link_;
  Hooks hooks_;
  history::PoolRecorder pools_;
  std::map<std::string, Link> links_;
  std::vector<PoolState> partner_states_;
  std::uint64_t partner_incarnation_ = 0;
  Instant excused_until_;
  history::Batch batch_;
  std::optional<Instant> flushed_at_;  // empty until the first poll
  EventSource observation_;
  history::HistoryStore store_;
};

}  // namespace hapair::agent
