// mirror: a log that one node writes and its partner's memory holds, over a port of the CCM.

#include "ccm/arguments/arguments.h"
#include "ccm/client/examples/options.h"
#include "ccm/client/examples/record.h"

int main(int argc, char** argv) {
  using hapair::mirror::Options;
  Options options;
  int (*chosen)(const Options&) = nullptr;
  hapair::arguments::Parser parser{"mirrors a log into the partner's memory, over a port of ccmd"};
  hapair::arguments::Command app = parser.root();
  app.require_subcommand();
  app.add_flag("--json", options.json, "answer in JSON");
  const auto add = [&](const char* name, const char* what, int (*run)(const Options&)) {
    hapair::arguments::Command command = app.add_subcommand(name, what);
    command.on_chosen([&chosen, run] { chosen = run; });
    command.add_option("--record-bytes", options.record_bytes, "of each record; the same on both sides")
        .range(std::uint64_t{4096}, std::uint64_t{1} << 24U)
        .show_default();
    return command;
  };
  const auto add_member = [&](hapair::arguments::Command command) {
    command.add_option("--socket", options.socket, "of this node's ccmd").show_default();
    command.add_option("--name", options.name, "of the client, the same on both sides").show_default();
    command.add_option("--slots", options.slots, "records in the ring; the same on both sides")
        .range(2, 4096)
        .show_default();
  };
  hapair::arguments::Command send =
      add("send", "write records; ends when all were taken by the receiver", hapair::mirror::run_sender);
  add_member(send);
  send.add_option("--records", options.records, "how many (default: until Ctrl-C)");
  send.add_option("--pause-ms", options.pause_ms, "between two records");
  send.add_flag("!--no-checksum", options.checksum, "without a CRC32C of the payload");
  send.add_option("--acknowledged", options.acknowledged, "a file that says how far the mirror is, also after a crash");
  send.add_option("--patience-s", options.patience_s, "without a receiver").show_default();
  hapair::arguments::Command receive = add("receive", "take records; ends on Ctrl-C", hapair::mirror::run_receiver);
  add_member(receive);
  receive.add_option("--log", options.log, "a file that gets every record");
  receive.add_option(
      "--stall-limit-s", options.stall_limit_s,
      "a write to the log may take so long before the partner says storage-stalled of this node; without "
      "it no progress is told");
  hapair::arguments::Command verify =
      add("verify", "compare a receiver's log with what its sender had been told", hapair::mirror::verify_log);
  verify.add_option("--log", options.log, "of the receiver").required();
  verify.add_option("--acknowledged", options.acknowledged, "of the sender").required();
  if (const auto status = parser.parse(argc, argv)) return *status;
  return chosen(options);
}
