// The answers to /api/history, /api/links, /api/events, /api/why and /api/pools.
//
// The first three take a period as `last` seconds, or `from` and `to` in seconds since 1970. With `alone`, they do not
// wait for the partner.
#pragma once

#include <string>

#include "agent/tools/client/contact.h"
#include "agent/tools/dashboard/web_server.h"

namespace hapair::dashboard {

struct ViewRequest {
  const WebRequest& web;
  const cli::Common& contact;
  const control::v1::StatusReply& status;
};

// What `hapair history --json` prints. With `brief`, it has only the periods since each pool's last outage.
WebResponse availability_view(const ViewRequest& request);
// {"from_wall_us", "to_wall_us", "nodes": [{"node", "links"}], "problems"}, with about `points` points for each link.
WebResponse links_view(const ViewRequest& request);
// {"events", "more", "problem"}, oldest first. The filters are `text`, `pool`, `node` and `problems`, and `count` is
// the limit for each node. Without any parameter, it has the end of each event log, and no "more".
WebResponse events_view(const ViewRequest& request);
// What `hapair why --json` prints on `node`, which is this one by default.
WebResponse why_view(const ViewRequest& request, const std::string& decision);
// {"pool", "nodes": [{"node", "status", "problem"}]}: the pool's summary with its clients, and each node's view of it.
WebResponse pool_view(const ViewRequest& request, const std::string& name);

}  // namespace hapair::dashboard
