// The program itself, against a real control socket.
#include "agent/tools/cli/commands/commands.h"

#include <fmt/core.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <optional>

#include "agent/base/os/process.h"
#include "agent/daemon/control/control_server.h"
#include "agent/tools/client/length.h"
#include "agent/tools/render/json.h"
#include "tests/unit/agent/base/os/event_loop.h"
#include "tests/unit/agent/temp_folder.h"

namespace hapair::cli {
namespace {

using agent::OperatorCommand;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

class Quiet final : public agent::RecordSink {
 public:
  void write(const agent::LoggedRecord&) override {}
};

// An agent that moves a pool as soon as it is told to.
class Handler final : public agent::ControlHandler {
 public:
  control::v1::StatusReply status() override {
    control::v1::StatusReply reply;
    reply.set_node("alpha");
    reply.set_partner("beta");
    reply.set_state("serving");
    if (adjust) adjust(reply);
    return reply;
  }
  agent::CommandReply reload(const std::string& by) override {
    reloads.push_back(by);
    return {refusal.empty(), refusal.empty() ? "applied: alerts" : refusal, 0};
  }
  std::vector<std::string> reloads;
  control::v1::FleetReply fleet() override { return fleet_reply; }
  agent::CommandReply command(const OperatorCommand& command) override {
    commands.push_back(command);
    if (!refusal.empty()) return {false, refusal, 0};
    if (on_command) on_command();
    return {true, "begun", 7};
  }
  agent::CommandReply cluster_alert(const agent::ClusterAlert& alert) override {
    alerts.push_back(alert);
    return {refusal.empty(), refusal.empty() ? "recorded" : refusal, 0};
  }
  std::vector<agent::ClusterAlert> alerts;
  agent::CommandReply drill(const agent::DrillNote&) override { return {true, "recorded", 0}; }
  agent::CommandReply fence_partner(const std::string&, std::chrono::seconds limit) override {
    fence_limit = limit;
    return {refusal.empty(), refusal, 5};
  }
  std::chrono::seconds fence_limit{};
  std::function<void(control::v1::StatusReply&)> adjust;
  std::vector<OperatorCommand> commands;
  control::v1::FleetReply fleet_reply;
  std::string refusal;
  std::function<void()> on_command;
};

class TheHapairCommand : public testing::Test {
 protected:
  void SetUp() override {
    log_ = std::move(*agent::RecordLog::open(folder_.path(), 1U << 20, clock_, {}, std::make_unique<Quiet>()));
    config_ = folder_.write("hapair.json", "{\"run_dir\": \"" + folder_.path() + "\"}");
  }
  void serve() {
    server_ = std::move(*agent::ControlServer::open(loop_.get(), clock_,
                                                    {.socket_path = folder_ / "hapair.sock",
                                                     .group = "",
                                                     .alert_socket_path = folder_ / "alerts.sock",
                                                     .alert_group = "",
                                                     .node = *NodeName::parse("alpha"),
                                                     .pools = {*PoolName::parse("pool-a"), *PoolName::parse("pool-b")}},
                                                    handler_, *log_));
  }
  void append(const char* kind, const char* text, const char* to) {
    agent::Record record{clock_.now(), agent::Severity::notice, kind, *PoolName::parse("pool-b"), 7, text,
                         {{"to", to}}};
    server_->publish(log_->append(std::move(record)));
  }
  // What it prints with --json is as the schema of the command says.
  agent::ProcessResult run(std::vector<std::string> arguments, const std::vector<std::string>& more = {}) {
    const bool json = std::ranges::find(arguments, "--json") != arguments.end();
    std::vector<std::string> check{"/usr/bin/python3", "-B", HAPAIR_JSON_ANSWERS, HAPAIR_SCHEMAS};
    check.insert(check.end(), arguments.begin(), arguments.end());
    arguments.insert(arguments.begin(), HAPAIR_PROGRAM);
    std::vector<std::string> environment{"HAPAIR_CONFIG=" + config_, "PATH=/usr/bin:/bin"};
    environment.insert(environment.end(), more.begin(), more.end());
    const auto result = run_program(std::move(arguments), std::move(environment), "");
    if (json) {
      const auto checked = run_program(std::move(check), {"PATH=/usr/bin:/bin"}, result.out);
      EXPECT_EQ(checked.code, 0) << checked.out << checked.err << result.out;
    }
    return result;
  }
  agent::ProcessResult run_program(std::vector<std::string> argv, std::vector<std::string> environment,
                                   const std::string& input) {
    std::optional<agent::ProcessResult> result;
    const agent::ProcessSpec spec{.argv = std::move(argv),
                                  .environment = std::move(environment),
                                  .input = input,
                                  .timeout = std::chrono::seconds(30)};
    const auto running = runner_.run(spec, [&](agent::ProcessResult got) { result = std::move(got); });
    EXPECT_TRUE(loop_.run_until([&] { return result.has_value(); }, std::chrono::seconds(40)));
    return result.value_or(agent::ProcessResult{});
  }

  test::TempFolder folder_;
  test::EventLoop loop_;
  SystemClock clock_;
  agent::SystemProcessRunner runner_{loop_.get(), clock_};
  Handler handler_;
  std::string config_;
  std::unique_ptr<agent::RecordLog> log_;
  std::unique_ptr<agent::ControlServer> server_;
};

TEST_F(TheHapairCommand, SaysWhatToDoWhereTheAgentDoesNotRun) {
  for (const char* name : {"status", "why", "events", "takeover", "giveback"}) {
    const auto result = run({name});
    EXPECT_EQ(result.code, 3) << name;
    EXPECT_THAT(result.err, HasSubstr("hapaird is not running on this node"));
    EXPECT_THAT(result.err, HasSubstr("systemctl start hapaird"));
  }
  EXPECT_EQ(Json::parse(run({"status", "--json"}).out)["error"].get<std::string>().substr(0, 20),
            "hapaird is not runni");
}

TEST_F(TheHapairCommand, ShowsTheStatusWithoutColourWhereNobodyWatches) {
  serve();
  const auto result = run({"status", "--verbose"});
  EXPECT_EQ(result.code, 0) << result.err;
  EXPECT_TRUE(result.out.starts_with("alpha: serving   (pair")) << result.out;
  EXPECT_EQ(Json::parse(run({"status", "--json"}).out)["state"], "serving");
}

TEST_F(TheHapairCommand, PrintsMetricsAlsoWhereThereIsNoAgentToAsk) {
  const auto none = run({"metrics"});
  EXPECT_EQ(none.code, 3);
  EXPECT_THAT(none.out, HasSubstr("\nhapair_up 0\n"));
  EXPECT_THAT(none.err, HasSubstr("hapaird is not running on this node"));
  serve();
  const auto result = run({"metrics"});
  EXPECT_EQ(result.code, 0) << result.err;
  EXPECT_THAT(result.out, HasSubstr("\nhapair_up 1\n"));
  EXPECT_THAT(result.out, HasSubstr("hapair_node_state{pair=\"\",node=\"alpha\",state=\"serving\"} 1\n"));
  const auto json = run_program({HAPAIR_PROGRAM, "metrics", "--json"}, {"HAPAIR_CONFIG=" + config_}, "");
  EXPECT_EQ(json.code, 2) << json.out;
}

TEST_F(TheHapairCommand, ShowsTheFleetAndIsNoFailureWhereThereIsNone) {
  serve();
  handler_.fleet_reply.set_problem("this node is in no fleet");
  const auto result = run({"fleet"});
  EXPECT_EQ(result.code, 0) << result.err;
  EXPECT_EQ(result.out, "this node is in no fleet\n");
  EXPECT_EQ(Json::parse(run({"fleet", "--json"}).out)["on"], false);
}

TEST_F(TheHapairCommand, SaysWhatWasWrongWithItsArguments) {
  const auto wrong = [this](std::vector<std::string> arguments) {
    const auto result = run(std::move(arguments));
    EXPECT_EQ(result.code, 2);
    EXPECT_EQ(result.out, "");
    return result.err;
  };
  EXPECT_THAT(wrong({"stauts"}), HasSubstr("unknown command \"stauts\"; did you mean \"status\"?"));
  EXPECT_THAT(wrong({"everything"}), HasSubstr("unknown command \"everything\"\n"));
  EXPECT_THAT(wrong({}), HasSubstr("a command is required; try hapair status"));
  EXPECT_THAT(wrong({"maintenance"}),
              HasSubstr("a command is required; choose one of: maintenance on, maintenance off\n"));
  for (const char* command : {"maintenance", "cluster"}) EXPECT_THAT(wrong({command}), Not(HasSubstr("show")));
  EXPECT_THAT(wrong({"volumes"}), HasSubstr("unknown command \"volumes\"\n"));
  EXPECT_THAT(wrong({"--now", "status"}), HasSubstr("--now"));
  EXPECT_THAT(wrong({"clients", "--older", "3"}), HasSubstr("unexpected argument: --older 3\n"));
  EXPECT_THAT(wrong({"maintenance", "on"}), HasSubstr("--reason TEXT"));
  EXPECT_THAT(wrong({"disable", "takeover"}), HasSubstr("--reason TEXT"));
  EXPECT_THAT(wrong({"disable"}), HasSubstr("found nothing to disable or enable; allowed: takeover, giveback"));
  EXPECT_THAT(wrong({"enable", "takover"}), HasSubstr("found \"takover\" to disable or enable; allowed: takeover"));
  EXPECT_THAT(wrong({"why", "yesterday"}),
              HasSubstr("found \"yesterday\" for decision; expected NUMBER\nSee: hapair why --help"));
  EXPECT_THAT(wrong({"why", "\033[31m"}), HasSubstr(R"(found "\u001b[31m")"));
  EXPECT_THAT(wrong({"events", "--last", "many"}), HasSubstr("found \"many\" for --last; expected NUMBER\n"));
}

// A number below nothing is read as one near 2^64 otherwise, and a pool is not served above that again.
TEST_F(TheHapairCommand, TakesNoNumberForTheClusterThatIsNotWrittenInDigits) {
  serve();
  handler_.adjust = [](control::v1::StatusReply& reply) { reply.add_pools()->set_name("pool-a"); };
  for (const char* command : {"epoch", "promote"}) {
    for (const char* wrong : {"-3", "-18446744073709551615", "010", "0x10", "+3", "3.0"}) {
      const auto result = run({"cluster", command, "pool-a", fmt::format("--above={}", wrong)});
      EXPECT_EQ(result.code, 2) << command << wrong << result.out;
      EXPECT_EQ(result.err,
                fmt::format("hapair: --above: found \"{}\"; allowed: a number of 0 or more, in digits\nSee: "
                            "hapair cluster {} --help\n",
                            wrong, command));
    }
  }
  for (const char* command : {"promote", "demote", "monitor"}) {
    for (const char* wrong : {"-3", "-18446744073709551615", "010", "4294967295"}) {
      const auto result = run({"cluster", command, "pool-a", fmt::format("--timeout-s={}", wrong)});
      EXPECT_EQ(result.code, 2) << command << wrong << result.out;
      EXPECT_THAT(result.err, HasSubstr("hapair: --timeout-s: "));
    }
  }
  EXPECT_TRUE(handler_.commands.empty());
  EXPECT_EQ(run({"cluster", "fence", "--node", "beta", "--timeout-s=-18446744073709551615"}).code, 2);
  EXPECT_EQ(run({"cluster", "epoch", "pool-a", "--above", "0"}).code, 0);
}

TEST_F(TheHapairCommand, SaysThatNoRecordIsLikeWhatWasAskedFor) {
  serve();
  append("pool-state", "pool-b: elsewhere -> claiming", "claiming");
  EXPECT_EQ(run({"events", "--pool", "pool-b"}).err, "");
  const auto none = run({"events", "--pool", "pool-a"});
  EXPECT_EQ(none.out, "");
  EXPECT_THAT(none.err, HasSubstr("no matching events"));
}

TEST_F(TheHapairCommand, ShowsEventsAndWhy) {
  serve();
  EXPECT_EQ(run({"why"}).code, 1);
  append("pool-state", "pool-b: elsewhere -> claiming", "claiming");
  append("pool-state", "pool-b: starting -> serving", "serving");
  EXPECT_THAT(run({"events", "--last", "1"}).out, HasSubstr("pool-b: starting -> serving"));
  EXPECT_THAT(run({"why"}).out, HasSubstr("Decision 7 of alpha"));
  EXPECT_THAT(run({"why", "7"}).out, HasSubstr("2 steps in"));
  EXPECT_EQ(run({"why", "8"}).code, 1);
  const auto lines = run({"events", "--json"}).out;
  EXPECT_EQ(Json::parse(lines.substr(0, lines.find('\n')))["fields"]["to"], "claiming");
  EXPECT_EQ(Json::parse(run({"why", "--json"}).out)["records"].size(), 2U);
  EXPECT_EQ(run({"events", "--since", "1h"}).code, 0);
  EXPECT_EQ(run({"events", "--since", "yesterday"}).code, 2);
}

TEST_F(TheHapairCommand, GivesCommandsAndTheirRefusals) {
  serve();
  EXPECT_EQ(run({"takeover", "pool-b", "--force"}).out, "begun (decision 7; hapair why 7)\n");
  EXPECT_EQ(run({"giveback"}).code, 0);
  ASSERT_EQ(handler_.commands.size(), 2U);
  EXPECT_THAT(handler_.commands[0].pools, ElementsAre(1U));
  EXPECT_TRUE(handler_.commands[0].force);
  EXPECT_EQ(handler_.commands[1].kind, OperatorCommand::Kind::giveback);
  const auto unknown = run({"takeover", "pool-x"});
  EXPECT_EQ(unknown.code, 1);
  EXPECT_EQ(unknown.err, "hapair: refused: unknown pool pool-x; this pair's pools are: pool-a, pool-b\n");
  handler_.refusal = "beta is alive";
  const auto refused = run({"takeover", "--json"});
  EXPECT_EQ(refused.code, 1);
  EXPECT_EQ(Json::parse(refused.out)["reason"], "beta is alive");
}

TEST_F(TheHapairCommand, ForbidsAllowsAndTakesTheOperatorsWord) {
  serve();
  EXPECT_EQ(run({"maintenance", "on", "--reason", "new cables", "--for", "2h"}).code, 0);
  EXPECT_EQ(run({"maintenance", "off"}).code, 0);
  EXPECT_EQ(run({"disable", "takeover", "--reason", "firmware"}).code, 0);
  EXPECT_EQ(run({"enable", "giveback"}).code, 0);
  EXPECT_EQ(run({"confirm-down", "beta"}).code, 0);
  ASSERT_EQ(handler_.commands.size(), 5U);
  EXPECT_EQ(handler_.commands[0].kind, OperatorCommand::Kind::inhibit);
  EXPECT_EQ(handler_.commands[0].what, agent::Inhibited::maintenance);
  EXPECT_EQ(handler_.commands[0].reason, "new cables");
  EXPECT_EQ(handler_.commands[0].length, std::chrono::hours(2));
  EXPECT_EQ(handler_.commands[1].kind, OperatorCommand::Kind::allow);
  EXPECT_EQ(handler_.commands[1].what, agent::Inhibited::maintenance);
  EXPECT_EQ(handler_.commands[2].what, agent::Inhibited::takeover);
  EXPECT_FALSE(handler_.commands[2].length);
  EXPECT_EQ(handler_.commands[3].kind, OperatorCommand::Kind::allow);
  EXPECT_EQ(handler_.commands[3].what, agent::Inhibited::giveback);
  EXPECT_EQ(handler_.commands[4].kind, OperatorCommand::Kind::confirm_down);
  EXPECT_EQ(handler_.commands[4].partner, "beta");
  for (const auto& wrong :
       std::vector<std::vector<std::string>>{{"maintenance"},
                                             {"maintenance", "now"},
                                             {"disable", "everything", "--reason", "x"},
                                             {"disable", "takeover", "--reason", "x", "--for", "0s"},
                                             {"disable", "takeover", "--reason", "x", "--for", "ever"},
                                             {"disable", "takeover", "--reason", "x", "--for", "49711d"},
                                             {"confirm-down"}}) {
    EXPECT_EQ(run(wrong).code, 2);
  }
  EXPECT_EQ(handler_.commands.size(), 5U);
}

TEST_F(TheHapairCommand, TellsTheAgentWhatPacemakerTellsItsAlertAgents) {
  const std::vector<std::string> lost{"CRM_alert_kind=node", "CRM_alert_node=beta", "CRM_alert_desc=lost"};
  const auto nobody = run({"cluster", "alert"}, lost);
  EXPECT_EQ(nobody.code, 3);
  EXPECT_THAT(nobody.err, HasSubstr("hapaird is not running on this node"));
  serve();
  const auto told = run({"cluster", "alert"}, lost);
  EXPECT_EQ(told.code, 0) << told.err;
  EXPECT_EQ(told.out, "recorded\n");
  ASSERT_EQ(handler_.alerts.size(), 1U);
  EXPECT_EQ(handler_.alerts[0].kind, agent::ClusterAlert::Kind::node);
  EXPECT_EQ(handler_.alerts[0].desc, "lost");
  const auto unknown = run({"cluster", "alert"}, {"CRM_alert_kind=weather"});
  EXPECT_EQ(unknown.code, 2);
  EXPECT_EQ(unknown.err,
            "hapair: not a Pacemaker alert: CRM_alert_kind: found \"weather\"; allowed: node, fencing, resource, "
            "attribute\n");
  EXPECT_EQ(run({"cluster", "alert"}).code, 2);
  EXPECT_EQ(handler_.alerts.size(), 1U);
  handler_.refusal = "the arbiter is \"none\"";
  const auto refused = run({"cluster", "alert", "--json"}, lost);
  EXPECT_EQ(refused.code, 1);
  EXPECT_EQ(Json::parse(refused.out)["error"], "refused: the arbiter is \"none\"");
}

// Its socket's queue is full, or it never answers: Pacemaker has other alerts to give.
TEST_F(TheHapairCommand, GivesAnAgentThatHangsUpSoonWhenItHasAnAlert) {
  serve();
  std::optional<agent::ProcessResult> result;
  agent::ProcessSpec spec{
      .argv = {HAPAIR_PROGRAM, "cluster", "alert"},
      .environment = {"HAPAIR_CONFIG=" + config_, "CRM_alert_kind=node", "CRM_alert_node=beta", "CRM_alert_desc=lost"},
      .input = "",
      .timeout = std::chrono::seconds(30)};
  test::EventLoop other;  // the server's own stands still
  agent::SystemProcessRunner runner(other.get(), clock_);
  const auto running = runner.run(spec, [&](agent::ProcessResult got) { result = std::move(got); });
  ASSERT_TRUE(other.run_until([&] { return result.has_value(); }, std::chrono::seconds(40)));
  EXPECT_EQ(result->code, 1);
  EXPECT_THAT(result->err, HasSubstr("did not answer within 3 s. It is starting, overloaded or hung"));
}

TEST_F(TheHapairCommand, WaitsForTheEndOfADecision) {
  serve();
  handler_.on_command = [this] {
    append("pool-state", "pool-b: elsewhere -> claiming", "claiming");
    append("pool-state", "pool-b: starting -> serving", "serving");
  };
  const auto good = run({"takeover", "pool-b", "--wait"});
  EXPECT_EQ(good.code, 0) << good.err;
  EXPECT_TRUE(good.out.ends_with("pool-b is serving\n")) << good.out;
  handler_.on_command = [this] { append("pool-state", "pool-b: fencing -> elsewhere", "elsewhere"); };
  const auto bad = run({"takeover", "pool-b", "--wait", "--json"});
  EXPECT_EQ(bad.code, 1);
  EXPECT_EQ(Json::parse(bad.out)["succeeded"], false);
}

TEST_F(TheHapairCommand, DoesNotResetWithoutBeingToldThatItIsCertain) {
  serve();
  EXPECT_EQ(run({"reset-state"}).code, 2);
  EXPECT_TRUE(handler_.commands.empty());
  EXPECT_EQ(run({"reset-state", "--yes"}).code, 0);
  EXPECT_EQ(handler_.commands.at(0).kind, OperatorCommand::Kind::reset_record);
}

TEST_F(TheHapairCommand, WaitsForAFenceThatWasBegunAndSaysHowItEnded) {
  serve();
  int asked = 0;
  handler_.adjust = [&](control::v1::StatusReply& reply) {
    reply.mutable_cluster_fence()->set_number(5);
    if (++asked < 3) return;
    reply.mutable_cluster_fence()->set_state(asked < 5 ? "taken" : "done");
    reply.mutable_cluster_fence()->set_reason(asked < 5 ? "" : "beta reported a new boot ID");
  };
  const auto done = run({"cluster", "fence", "--node", "beta", "--timeout-s", "20"});
  EXPECT_EQ(done.code, 0) << done.err;
  EXPECT_THAT(done.out, HasSubstr("new boot ID"));
  EXPECT_EQ(handler_.fence_limit, std::chrono::seconds(23));
  handler_.adjust = [](control::v1::StatusReply& reply) {
    reply.mutable_cluster_fence()->set_number(5);
    reply.mutable_cluster_fence()->set_state("failed");
    reply.mutable_cluster_fence()->set_reason("no rail to beta is connected");
  };
  const auto failed = run({"cluster", "fence", "--node", "beta"});
  EXPECT_EQ(failed.code, 1);
  EXPECT_THAT(failed.err, HasSubstr("no rail to beta is connected"));
  handler_.adjust = [](control::v1::StatusReply& reply) {
    reply.mutable_cluster_fence()->set_number(6);
    reply.mutable_cluster_fence()->set_state("done");
  };
  const auto replaced = run({"cluster", "fence", "--node", "beta"});
  EXPECT_EQ(replaced.code, 1);
  EXPECT_THAT(replaced.err, HasSubstr("replaced by a later one"));
}

TEST_F(TheHapairCommand, FencesNobodyButThePartner) {
  serve();
  const auto other = run({"cluster", "fence", "--node", "alpha"});
  EXPECT_EQ(other.code, 1);
  EXPECT_THAT(other.err, HasSubstr("alpha can reset only beta"));
  EXPECT_EQ(run({"cluster", "fence"}).code, 2) << "nobody is reset for a slip of the keys";
  EXPECT_EQ(handler_.fence_limit, std::chrono::seconds(0)) << "nobody was asked";
  handler_.refusal = "the arbiter is \"none\"";
  EXPECT_THAT(run({"cluster", "fence", "--node", "beta"}).err, HasSubstr("refused: the arbiter is \"none\""));
  handler_.adjust = [](control::v1::StatusReply& reply) { reply.set_partner_in_cluster("beta.example"); };
  EXPECT_EQ(run({"cluster", "fence-list"}).out, "beta.example\n");
  EXPECT_THAT(run({"cluster", "power", "--node", "beta.example"}).err, HasSubstr("cannot tell"));
}

TEST_F(TheHapairCommand, TellsWhetherThePartnerCouldBeFenced) {
  serve();
  EXPECT_THAT(run({"cluster", "fence-monitor"}).err, HasSubstr("fence_hapair needs"));
  std::string handshake = "lost";
  handler_.adjust = [&](control::v1::StatusReply& reply) {
    reply.set_arbiter("pacemaker");
    reply.mutable_ccm()->set_running(true);
    reply.mutable_partner_status()->set_verdict("alive");
    reply.mutable_ccm()->add_rails()->set_handshake(handshake);
  };
  EXPECT_THAT(run({"cluster", "fence-monitor"}).err, HasSubstr("no rail to beta is connected"));
  handshake = "connected";
  EXPECT_EQ(run({"cluster", "fence-monitor"}).code, 0);
  EXPECT_EQ(run({"cluster", "power"}).code, 0);
}

TEST_F(TheHapairCommand, ChecksAConfiguration) {
  const auto bad = run({"check"});
  EXPECT_EQ(bad.code, 78);
  EXPECT_THAT(bad.err, HasSubstr(config_ + ":1:1: pair: found nothing; allowed: a string (this key is required)"));
  EXPECT_EQ(Json::parse(run({"check", "--json"}).out)["ok"], false);
  const std::string good =
      folder_.write("good.json",
                    "{\"pair\":\"lab\",\"node\":\"alpha\",\"partner\":\"beta\",\"ccm\":{\"rails\":[{\"name\":\"r0\","
                    "\"fabric\":\"shm\"}]},\"key_file\":\"" +
                        folder_.write("key", std::string(31, 'k')) +
                        "\",\"takeover\":{\"automatic\":false},\"pools\":[{\"name\":\"pool-a\",\"home\":\"alpha\","
                        "\"resources\":[{\"name\":\"nfs\",\"type\":\"ocf:heartbeat:Dummy\"}]}]}");
  std::filesystem::permissions(folder_ / "key", std::filesystem::perms::owner_read);
  EXPECT_THAT(run({"check", good}).err, HasSubstr("found 31 bytes; allowed: at least 32"));
  std::filesystem::remove(folder_ / "key");
  folder_.write("key", std::string(32, 'k'));
  std::filesystem::permissions(folder_ / "key", std::filesystem::perms::owner_read);
  const std::string ok = run({"check", good}).out;
  EXPECT_TRUE(ok.starts_with(good + ": ok\n")) << ok;
  EXPECT_THAT(ok, HasSubstr("all rails fail while both nodes are healthy\n"));
  EXPECT_THAT(ok, HasSubstr("no fixed limit      this node writes its claim to disk\n"));
  const Json json = Json::parse(run({"check", good, "--json"}).out);
  EXPECT_TRUE(json["ok"]);
  EXPECT_EQ(json["takeover"][0]["at_most_ms"], 40.0);
  EXPECT_FALSE(json["failures"][0]["by_itself"]);
}

TEST_F(TheHapairCommand, SaysBesideOkWhatIsWrongOnTheNodeAsItRuns) {
  folder_.write("key", std::string(32, 'k'));
  std::filesystem::permissions(folder_ / "key", std::filesystem::perms::owner_read);
  const auto written = [&](const std::string& more) {
    return folder_.write(
        "node.json",
        "{\"pair\":\"lab\",\"node\":\"alpha\",\"partner\":\"beta\",\"ccm\":{\"rails\":[{\"name\":\"r0\","
        "\"fabric\":\"shm\"}],\"watchdog\":{\"device\":\"/dev/"
        "watchdog-of-none\",\"timeout_ms\":4000}},\"key_file\":\"" +
            (folder_ / "key") +
            "\",\"takeover\":{\"automatic\":false},\"pools\":[{\"name\":\"pool-a\",\"home\":\"alpha\","
            "\"resources\":[{\"name\":\"web\",\"type\":\"ocf:heartbeat:Dummy\"}]}]" +
            more + "}");
  };
  const std::string file = written("");
  const auto warned = run({"check", file});
  EXPECT_EQ(warned.code, 0) << warned.err;
  EXPECT_TRUE(warned.out.starts_with(file + ": ok, with warnings\n")) << warned.out;
  EXPECT_THAT(warned.out, HasSubstr("the watchdog /dev/watchdog-of-none does not exist"));
  EXPECT_EQ(Json::parse(run({"check", file, "--json"}).out)["warnings"].size(), 1U);
  written(",\"alerts\":[{\"path\":\"/nowhere/alert.sh\"}]");
  const auto missing = run({"check", file});
  EXPECT_EQ(missing.code, 78);
  EXPECT_THAT(missing.err, HasSubstr("alerts[0].path: /nowhere/alert.sh does not exist on this node"));
}

TEST_F(TheHapairCommand, SaysWhereAFenceAgentHasNoStatus) {
  folder_.write("key", std::string(32, 'k'));
  std::filesystem::permissions(folder_ / "key", std::filesystem::perms::owner_read);
  const std::string agent =
      folder_.write_script("fence_blind",
                           "[ \"$*\" = '-o metadata' ] || exit 1; echo '<resource-agent><actions><action "
                           "name=\"off\"/><action name=\"on\"/></actions></resource-agent>'");
  const std::string file =
      folder_.write("fenced.json",
                    "{\"pair\":\"lab\",\"node\":\"alpha\",\"partner\":\"beta\",\"ccm\":{\"rails\":[{\"name\":\"r0\","
                    "\"fabric\":\"shm\"}]},\"key_file\":\"" +
                        (folder_ / "key") + "\",\"fencing\":{\"devices\":[{\"name\":\"power\",\"agent\":\"" + agent +
                        "\"}]},\"pools\":[{\"name\":\"pool-a\",\"home\":\"alpha\","
                        "\"resources\":[{\"name\":\"web\",\"type\":\"ocf:heartbeat:Dummy\"}]}]}");
  const Json json = Json::parse(run({"check", file, "--json"}).out);
  ASSERT_EQ(json["warnings"].size(), 1U) << json;
  EXPECT_THAT(json["warnings"][0].get<std::string>(),
              HasSubstr("fencing.devices[0].agent: " + agent + " has no action \"status\""));
}

TEST_F(TheHapairCommand, ChecksAContainersWatchdogBeforeTheContainerRuns) {
  folder_.write("key", std::string(32, 'k'));
  std::filesystem::permissions(folder_ / "key", std::filesystem::perms::owner_read);
  const std::string boot_id = folder_.write("boot-id", "0af76519-16cd-43dd-8448-eb211c80319c\n");
  const auto written = [&](const std::string& more, const std::string& boot) {
    return folder_.write("node.json",
                         "{\"pair\":\"lab\",\"node\":\"alpha\",\"partner\":\"beta\"," + boot +
                             "\"ccm\":{\"rails\":[{\"name\":\"r0\",\"fabric\":\"shm\"}],\"watchdog\":{\"device\":\"" +
                             (folder_ / "not-there-yet") + "\",\"timeout_ms\":4000" + more + "}},\"key_file\":\"" +
                             (folder_ / "key") +
                             "\",\"takeover\":{\"automatic\":false},\"pools\":[{\"name\":\"pool-a\",\"home\":\"alpha\","
                             "\"resources\":[{\"name\":\"web\",\"type\":\"ocf:heartbeat:Dummy\"}]}]}");
  };
  const std::string own = "\"boot_id_file\":\"" + boot_id + "\",";
  EXPECT_THAT(run({"check", written("", "")}).err, HasSubstr("boot_id_file is the host kernel's"));
  const std::string file = written("", own);
  EXPECT_THAT(run({"check", file}).out, HasSubstr("leases do not use this watchdog"));
  EXPECT_FALSE(Json::parse(run({"check", file, "--json"}).out)["watchdog"]["fit_for_leases"]);
  written(",\"container_covers_pools\":true", own);
  const std::string promised = run({"check", file}).out;
  EXPECT_THAT(promised, HasSubstr("because " + file + " sets ccm.watchdog.container_covers_pools"));
  EXPECT_THAT(promised, HasSubstr("host kernel services that resources set up: LIO targets"));
  EXPECT_TRUE(Json::parse(run({"check", file, "--json"}).out)["watchdog"]["fit_for_leases"]);
}

TEST_F(TheHapairCommand, RefusesWhatItDoesNotKnow) {
  EXPECT_EQ(run({}).code, 2);
  EXPECT_EQ(run({"frobnicate"}).code, 2);
  EXPECT_EQ(run({"phase", "sideways"}).code, 2);
  EXPECT_EQ(run({"--help"}).code, 0);
  EXPECT_EQ(run({"--version"}).code, 0);
  EXPECT_EQ(run({"--version"}).out, run({"version"}).out);
  EXPECT_EQ(run({"status", "--config", folder_ / "none.json"}).code, 78);
  EXPECT_EQ(run({"phase", "root"}).code, 3);
}

TEST_F(TheHapairCommand, AnswersInJsonAsItsSchemasSay) {
  serve();
  append("pool-state", "pool-b: elsewhere -> claiming", "claiming");
  handler_.adjust = [](control::v1::StatusReply& reply) {
    reply.set_arbiter("pacemaker");
    reply.set_partner_in_cluster("beta");
    reply.mutable_partner_status()->set_verdict("alive");
    reply.mutable_ccm()->set_running(true);
    reply.mutable_ccm()->add_rails()->set_handshake("connected");
    reply.add_pools()->set_name("pool-a");
    reply.mutable_pools(0)->set_state("serving");
  };
  const std::vector<std::vector<std::string>> all{{"status"},
                                                  {"fleet"},
                                                  {"why"},
                                                  {"events"},
                                                  {"fsm"},
                                                  {"version"},
                                                  {"takeover"},
                                                  {"giveback"},
                                                  {"confirm-down", "beta"},
                                                  {"maintenance", "on", "--reason", "cables"},
                                                  {"maintenance", "off"},
                                                  {"disable", "giveback", "--reason", "cables"},
                                                  {"enable", "giveback"},
                                                  {"reset-state", "--yes"},
                                                  {"cluster", "promote", "pool-a"},
                                                  {"cluster", "epoch", "pool-a"},
                                                  {"cluster", "monitor", "pool-a"},
                                                  {"cluster", "power"},
                                                  {"cluster", "fence-list"},
                                                  {"cluster", "fence-monitor"}};
  for (std::vector<std::string> command : all) {
    command.emplace_back("--json");
    const auto result = run(command);
    EXPECT_FALSE(Json::parse(result.out.substr(0, result.out.find('\n'))).contains("error")) << result.out;
  }
  handler_.adjust = nullptr;
  run({"rails", "--json"});  // no ccmd: the error's schema
  run({"mailbox", "check", "--json"});
}

TEST_F(TheHapairCommand, SuggestsTheOptionThatWasLikelyMeant) {
  EXPECT_THAT(run({"takeover", "--forse"}).err, HasSubstr("unexpected argument: --forse; did you mean --force?\n"));
  EXPECT_THAT(run({"events", "--folow"}).err, HasSubstr("did you mean --follow?"));
}

TEST_F(TheHapairCommand, DrawsNothingAnewWhereThereIsNoTerminal) {
  const auto result = run({"top"});
  EXPECT_EQ(result.code, 2);
  EXPECT_EQ(result.err, "hapair: this command needs a terminal; use hapair status or hapair events --follow instead\n");
}

TEST_F(TheHapairCommand, TellsTheNamesThatCompleteItAndNothingWithoutAnAgent) {
  EXPECT_EQ(run({"complete", "POOL"}).out + run({"complete", "POOL"}).err, "");
  serve();
  handler_.adjust = [](control::v1::StatusReply& reply) { reply.add_pools()->set_name("pool-a"); };
  EXPECT_EQ(run({"complete", "POOL"}).out, "pool-a\n");
  EXPECT_EQ(run({"complete", "PARTNER"}).out, "beta\n");
  EXPECT_THAT(run({"--help"}).out, Not(HasSubstr("complete")));
}

TEST(AnAge, IsANumberWithAUnit) {
  EXPECT_EQ(parse_length_us("30s"), 30'000'000);
  EXPECT_EQ(parse_length_us("10m"), 600'000'000);
  EXPECT_EQ(parse_length_us("2h"), 7'200'000'000);
  EXPECT_EQ(parse_length_us("1d"), 86'400'000'000);
  for (const char* bad : {"", "s", "10", "10x", "-1s", "1000000d", "10s ", "1.5h"})
    EXPECT_FALSE(parse_length_us(bad)) << bad;
}

}  // namespace
}  // namespace hapair::cli
