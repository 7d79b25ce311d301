// The event kinds that hapair also reads back. deploy/journal/hapair.catalog lists all of them.
#pragma once

namespace hapair::event_kind {

inline constexpr const char* kCommand = "command";
inline constexpr const char* kCommandRefused = "command-refused";
inline constexpr const char* kEvidence = "evidence";
inline constexpr const char* kFenceConfirmed = "fence-confirmed";
inline constexpr const char* kFenceFailed = "fence-failed";
inline constexpr const char* kHeldBack = "held-back";
inline constexpr const char* kPacemakerFencing = "pacemaker-fencing";
inline constexpr const char* kPacemakerNode = "pacemaker-node";
inline constexpr const char* kPacemakerResource = "pacemaker-resource";
inline constexpr const char* kPermit = "permit";
inline constexpr const char* kPoolServing = "pool-serving";
inline constexpr const char* kHealthChanged = "health-changed";
inline constexpr const char* kPoolState = "pool-state";
inline constexpr const char* kResourceFailed = "resource-failed";
inline constexpr const char* kResourceRecovered = "resource-recovered";
inline constexpr const char* kResourceRestarting = "resource-restarting";
inline constexpr const char* kResourceStarted = "resource-started";
inline constexpr const char* kResourceStopped = "resource-stopped";
inline constexpr const char* kResourceStray = "resource-stray";
inline constexpr const char* kResourceUnusable = "resource-unusable";
inline constexpr const char* kShutdown = "shutdown";
inline constexpr const char* kStorageAccepted = "storage-accepted";
inline constexpr const char* kStorageNotAccepted = "storage-not-accepted";
inline constexpr const char* kVerdict = "verdict";
inline constexpr const char* kVetoed = "vetoed";
inline constexpr const char* kVetoesAsked = "vetoes-asked";

}  // namespace hapair::event_kind
