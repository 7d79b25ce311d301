// What `hapair apply` asks of a node, and the answers. The partner gets each request on the standard input of
// `hapair apply-step`. Every step can be repeated.
#pragma once

#include <cstdint>
#include <expected>
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <string_view>
#include <vector>
#include "agent/tools/cli/apply/backup_file.h"
#include "agent/tools/cli/setup/node_survey.h"
#include "agent/tools/cli/witness/witness_disk.h"

namespace hapair::cli {

inline constexpr int kApplyProtocol = 1;

// The numbers are sent to the partner.
enum class ApplyStep : std::uint8_t {
  identify,          // answers NodeIdentity
  survey,            // answers NodeSurvey
  plan,              // answers NodePlan, and changes nothing
  prepare,           // as hapair prepare
  verify,            // fails if a new or changed pool could not start
  mailbox,           // initializes new mailbox disks
  install,           // writes the files
  activate,          // starts, reloads or restarts the daemons
  hold,              // disables takeover
  release,           // ends that hold
  initramfs,         // rebuilds it
  hold_partner,      // puts the partner, which misses this change, in standby
  release_partner,   // ends that hold
  rescan,            // answers the size of a pool's disks
  grow,              // answers a list of sentences
  check_fresh = 16,  // fails if a backup may not be restored here
  restore,           // writes the key and the other files of a backup
  collect_files,     // answers CollectedFiles
  plan_restore,      // answers RestorePlan, and changes nothing
  has_shares,        // answers whether the file or hapaird still has the entries `text` of a pool
  // The rest needs 0.6.0.
  lasting_name,        // answers the lasting name of the disk `text`
  read_mailbox_mark,   // answers the mark that the other node has written to the disk `mailbox`
  copy_files,          // creates those of `secrets` that are missing
  log_in_to_witness,   // to those in `witnesses`
  log_out_of_witness,  // of those that the configuration no longer has
  try_job,             // fails if the job `timer` of a pool cannot reach the place that it copies to
};

struct NodeIdentity {
  std::string pair;  // empty if there is no readable configuration
  std::string node;
  std::string file_fingerprint;    // empty if there is no file
  std::string own_text;            // its configuration as a file for this node alone, without the pools
  std::vector<std::string> pools;  // that hapaird runs with
  bool running = false;            // hapaird answers
  bool changing = false;           // a command there has the pair's lock
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(NodeIdentity, pair, node, file_fingerprint, own_text, pools, running,
                                                changing)

NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE(WitnessSecrets, initiator, target)

// What one node is to have.
struct Delivery {
  std::string node;
  std::string text;
  unsigned mode = 0;
  std::string key_fingerprint;
  std::string key;                             // the key file; sent only to a node that lacks it
  std::map<std::string, std::string> secrets;  // password files by path; their content is sent likewise
  std::string file_fingerprint;                // as identified; another value means a concurrent edit
  int lock_wait_s = 0;
  bool replaces_server = false;                      // a stopped node's key and configuration may be replaced
  bool links_change = false;                         // the partner may be out of reach after a restart
  bool restore_if_rejected = false;                  // this run has replaced the file
  std::string pool;                                  // to grow
  std::uint64_t disk_bytes = 0;                      // see Growth
  std::map<std::string, FileAttributes> attributes;  // of a new configuration, and of `secrets` in a restore
  std::vector<std::string> more_files;              // to collect, because the other node has found that they are needed
  bool resumes = false;                             // an interrupted restore may have started the daemons
  std::size_t mailbox = 0;                          // a position in ccm.mailbox_disks
  bool repair = false;                              // see ApplyOptions
  bool restores = false;                            // the pair comes from a backup
  std::set<std::string> offered_files;              // see missing_files.h
  std::map<std::string, WitnessSecrets> witnesses;  // by device
  bool needs_witness = false;                       // a node that lacks its disk logs in again
  std::string volume;                               // see Growth
  std::uint64_t volume_bytes = 0;                   // likewise
  std::string timer;
  bool creates_repository = false;  // the job's, if it is missing
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(Delivery, node, text, mode, key_fingerprint, key, secrets,
                                                file_fingerprint, lock_wait_s, replaces_server, links_change,
                                                restore_if_rejected, pool, disk_bytes, attributes, more_files, resumes,
                                                mailbox, repair, restores, offered_files, witnesses, needs_witness,
                                                volume, volume_bytes, timer, creates_repository)

enum class Activation : std::uint8_t { none, reload, restart, start };

// A disk that must be the same on both nodes, or the disks of a volume group, ZFS pool or array.
struct SeenDisk {
  std::string identity;
  std::string sectors;
  bool is_new = false;               // to this node's configuration
  std::set<std::string> hardware{};  // an ID of each physical disk; "" for those without one
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(SeenDisk, identity, sectors, is_new, hardware)

struct NodePlan {
  std::vector<std::string> problems;
  std::vector<std::string> warnings;
  std::vector<std::string> preparation;
  bool writes_file = false;
  bool records_file = false;  // the node's name or the file's fingerprint is not recorded yet
  bool needs_key = false;
  std::vector<std::string> needs_secrets;
  bool has_state = false;    // hapaird has run here
  bool was_applied = false;  // hapair apply has installed a file here before
  bool edited = false;       // and that file has changed since
  Activation activation = Activation::none;
  std::vector<std::string> changes;  // for the running daemons
  std::vector<std::string> removed_pools;
  std::string ignored_hold;  // how the change would override an operator's hold; may be empty
  std::vector<std::string> new_mailbox_disks;
  int changed_pools_served = 0;
  bool links_change = false;
  bool held = false;  // by an earlier run
  bool initramfs = false;
  std::string outdated_node;                      // it has missed a change, as far as this node knows; may be empty
  std::vector<std::string> notes;                 // on who gains access
  std::map<std::string, SeenDisk> shared_disks;   // by path or title
  bool shows_sharing = false;                     // it knows read_mailbox_mark
  std::set<std::size_t> doubtful_mailboxes;       // see shared_mailboxes.h
  std::set<std::string> missing_files;            // of the offered ones
  std::vector<std::string> absent_mailbox_disks;  // of the new ones
  std::vector<std::string> witness_logins;        // see pending_witness_logins()
  bool has_former_witness = false;
  bool has_initramfs_hook = true;  // 0.5.0 does not say
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(NodePlan, problems, warnings, preparation, writes_file, records_file,
                                                needs_key, needs_secrets, has_state, was_applied, edited, activation,
                                                changes, removed_pools, ignored_hold, new_mailbox_disks,
                                                changed_pools_served, links_change, held, initramfs, outdated_node,
                                                notes, shared_disks, shows_sharing, doubtful_mailboxes, missing_files,
                                                absent_mailbox_disks, witness_logins, has_former_witness,
                                                has_initramfs_hook)

struct CollectedFiles {
  Backup::Files contents;
  std::map<std::string, FileAttributes> attributes;
  std::map<std::string, std::string> left_out;  // why, by path or name
  std::vector<std::string> implied;             // files that the storage needs, although the configuration lacks them
  std::vector<std::string> unknown;             // such files that this node could not find out
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(CollectedFiles, contents, attributes, left_out, implied, unknown)

struct RestorePlan {
  std::vector<std::string> new_files;
  std::vector<std::string> kept_files;     // they exist with another content
  std::vector<std::string> missing_files;  // the configuration needs them, and the backup lacks them
  std::vector<std::string> problems;       // as in NodePlan, once the files are there
  std::vector<std::string> unready;
};
NLOHMANN_DEFINE_TYPE_NON_INTRUSIVE_WITH_DEFAULT(RestorePlan, new_files, kept_files, missing_files, problems, unready)

nlohmann::json survey_to_json(const NodeSurvey& survey);
// Throws nlohmann::json::exception for a malformed message.
NodeSurvey survey_from_json(const nlohmann::json& json);

// One line of Base64 behind a marker, so that other output of the remote shell does no harm.
std::string encode_message(const nlohmann::json& message);
// Discarded if `text` has no whole message.
nlohmann::json decode_message(std::string_view text);

}  // namespace hapair::cli
