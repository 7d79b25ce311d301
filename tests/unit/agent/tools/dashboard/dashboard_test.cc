// The page's server, asked over real sockets, before a real control socket.
#include "agent/tools/dashboard/dashboard.h"

#include <arpa/inet.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <httplib.h>
#include <openssl/pem.h>
#include <openssl/x509.h>
#include <sys/fsuid.h>
#include <sys/socket.h>

#include <array>
#include <cstdio>
#include <future>
#include <optional>

#include "agent/daemon/control/control_server.h"
#include "agent/tools/client/password.h"
#include "agent/tools/dashboard/page.h"
#include "tests/unit/agent/base/os/event_loop.h"
#include "tests/unit/agent/temp_folder.h"

namespace hapair::dashboard {
namespace {

using agent::DashboardConfig;
using agent::OperatorCommand;
using cli::Json;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::Not;

class Quiet final : public agent::RecordSink {
 public:
  void write(const agent::LoggedRecord&) override {}
};

class Handler final : public agent::ControlHandler {
 public:
  control::v1::StatusReply status() override {
    control::v1::StatusReply reply;
    reply.set_node("alpha");
    reply.set_state("serving");
    return reply;
  }
  control::v1::FleetReply fleet() override { return fleet_reply; }
  agent::CommandReply command(const OperatorCommand& command) override {
    commands.push_back(command);
    return {true, "begun", 7};
  }
  agent::CommandReply cluster_alert(const agent::ClusterAlert&) override { return {false, "", 0}; }
  agent::CommandReply fence_partner(const std::string&, std::chrono::seconds) override { return {false, "", 0}; }
  agent::CommandReply reload(const std::string&) override { return {false, "", 0}; }
  agent::CommandReply drill(const agent::DrillNote&) override { return {false, "", 0}; }
  std::vector<OperatorCommand> commands;
  control::v1::FleetReply fleet_reply;
};

// A connection by hand.
class Browser {
 public:
  explicit Browser(int port) : fd_(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0)) {
    sockaddr_in address{};
    address.sin_family = AF_INET;
    address.sin_port = htons(static_cast<std::uint16_t>(port));
    address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    EXPECT_EQ(::connect(fd_.get(), reinterpret_cast<const sockaddr*>(&address), sizeof address), 0);
  }
  void send(std::string_view text) const { ::send(fd_.get(), text.data(), text.size(), MSG_NOSIGNAL); }
  // What has come so far.
  const std::string& got() {
    std::array<char, 65536> bytes;
    while (true) {
      const ssize_t n = ::recv(fd_.get(), bytes.data(), bytes.size(), MSG_DONTWAIT);
      if (n <= 0) {
        closed_ = closed_ || n == 0 || (errno != EAGAIN && errno != EINTR);
        return got_;
      }
      got_.append(bytes.data(), static_cast<std::size_t>(n));
    }
  }
  bool closed() {
    got();
    return closed_;
  }

 private:
  Fd fd_;
  std::string got_;
  bool closed_ = false;
};

class ThePage : public testing::Test {
 protected:
  void SetUp() override {
    log_ = std::move(*agent::RecordLog::open(folder_.path(), 1U << 20, clock_, {}, std::make_unique<Quiet>()));
  }
  void serve_agent() {
    agent_ = std::move(*agent::ControlServer::open(loop_.get(), clock_,
                                                   {.socket_path = socket_,
                                                    .group = "",
                                                    .node = *NodeName::parse("alpha"),
                                                    .pools = {*PoolName::parse("pool-a"), *PoolName::parse("pool-b")}},
                                                   handler_, *log_));
  }
  void open(DashboardConfig config = {}, const WebLimits& limits = {}) {
    config.port = 0;
    auto opened = Dashboard::open(std::move(config), socket_, limits);
    ASSERT_TRUE(opened) << opened.error();
    dashboard_ = std::move(*opened);
  }
  // Turns the agent's loop while the client waits in a thread of its own.
  template <class Ask>
  httplib::Result ask(Ask question) {
    auto answer = std::async(std::launch::async, [&] {
      httplib::Client client("127.0.0.1", dashboard_->port());
      return question(client);
    });
    EXPECT_TRUE(loop_.run_until([&] { return answer.wait_for(std::chrono::seconds(0)) == std::future_status::ready; }));
    return answer.get();
  }
  httplib::Result get(const char* path, const httplib::Headers& headers = {}) {
    return ask([&](auto& client) { return client.Get(path, headers); });
  }
  httplib::Result post(const char* path, const httplib::Headers& headers, const std::string& body,
                       const char* type = "application/json") {
    return ask([&](auto& client) { return client.Post(path, headers, body, type); });
  }
  void wait_for_status(int wanted) {
    EXPECT_TRUE(loop_.run_until([&] {
      const auto answer = get("/api/status");
      return answer && answer->status == wanted;
    }));
  }
  std::string own() const { return "http://127.0.0.1:" + std::to_string(dashboard_->port()); }
  // What a server answers to these bytes, until it closes.
  std::string answer_to(std::string_view bytes) {
    Browser browser(dashboard_->port());
    std::string request(bytes);
    request.insert(request.find("\r\n") + 2, "Connection: close\r\n");
    browser.send(request);
    EXPECT_TRUE(loop_.run_until([&] { return browser.closed(); }));
    return browser.got();
  }

  test::TempFolder folder_;
  test::EventLoop loop_;
  SystemClock clock_;
  Handler handler_;
  std::string socket_ = folder_ / "hapair.sock";
  std::unique_ptr<agent::RecordLog> log_;
  std::unique_ptr<agent::ControlServer> agent_;
  std::unique_ptr<Dashboard> dashboard_;  // ends first
};

TEST_F(ThePage, IsSmallAndAllowsNoOtherHost) {
  open();
  const auto page = get("/");
  ASSERT_TRUE(page);
  EXPECT_EQ(page->status, 200);
  EXPECT_THAT(page->get_header_value("Content-Security-Policy"), HasSubstr("default-src 'none'"));
  for (const char* path : {"/page.js", "/page.css", "/dygraph.js"})
    EXPECT_EQ(get(path)->body, page_file(path)->content);
  EXPECT_EQ(get("/etc/passwd")->status, 404);
}

TEST_F(ThePage, HasTheStatusThatTheCommandPrints) {
  serve_agent();
  open();
  const auto status = get("/api/status");
  ASSERT_TRUE(status);
  EXPECT_EQ(status->status, 200);
  auto expected = handler_.status();
  Json got = Json::parse(status->body);
  EXPECT_EQ(got["control"]["clients"], 1);  // whoever asks, and whatever number of pages is open
  got["control"] = nullptr;
  EXPECT_EQ(got, cli::json_of(expected));
}

TEST_F(ThePage, HasTheMetricsAlsoOfAnAgentThatIsAway) {
  open();
  EXPECT_THAT(get("/metrics")->body, HasSubstr("\nhapair_up 0\n"));
  serve_agent();
  wait_for_status(200);
  const auto metrics = get("/metrics");
  EXPECT_EQ(metrics->status, 200);
  EXPECT_THAT(metrics->body, HasSubstr("\nhapair_up 1\n"));
  EXPECT_THAT(metrics->body, HasSubstr("hapair_node_state{pair=\"\",node=\"alpha\",state=\"serving\"} 1\n"));
}

TEST_F(ThePage, KeepsTheLastStatusWhenTheDaemonIsGone) {
  open();
  EXPECT_THAT(get("/api/status")->body, HasSubstr("hapaird is not running"));
  serve_agent();
  wait_for_status(200);
  agent_.reset();
  wait_for_status(503);
  EXPECT_EQ(Json::parse(get("/api/status")->body)["last"]["node"], "alpha");
}

TEST_F(ThePage, NeitherShowsNorCommandsAnotherNode) {
  serve_agent();
  open({.pair = "other", .node = "alpha", .actions = true});
  EXPECT_EQ(get("/api/status")->status, 503);
  EXPECT_EQ(post("/api/takeover", {{"Origin", own()}}, R"({"pools": ["pool-b"]})")->status, 503);
  EXPECT_THAT(handler_.commands, IsEmpty());
}

TEST_F(ThePage, ExplainsADecision) {
  serve_agent();
  open();
  log_->append(
      {clock_.now(), agent::Severity::notice, "command", *PoolName::parse("pool-b"), 7, "giveback asked for", {}});
  EXPECT_EQ(Json::parse(get("/api/why/7")->body)["records"][0]["text"], "giveback asked for");
  EXPECT_EQ(Json::parse(get("/api/events")->body)["events"][0]["node"], "alpha");
  EXPECT_EQ(get("/api/why/8")->status, 404);
  EXPECT_EQ(get("/api/why/99999999999999999999")->status, 404);
  EXPECT_EQ(get("/api/history?last=-1")->status, 400);
  EXPECT_EQ(get("/api/links?from=9&to=8")->status, 400);
}

TEST_F(ThePage, ShowsTheFleetThatTheNodeIsIn) {
  handler_.fleet_reply.set_on(true);
  handler_.fleet_reply.add_nodes()->set_node("a1");
  serve_agent();
  open();
  EXPECT_EQ(Json::parse(get("/api/fleet")->body), cli::json_of(handler_.fleet_reply));
}

TEST_F(ThePage, ListsDrillsAndOpensTheirReportsAsPagesThatRunNothing) {
  folder_.write("drills/20261218-190000-power-off/report.json",
                R"({"drill": "20261218-190000-power-off", "fault": "power-off", "ok": true, "checks": [],
                    "measured": {"figures": {"outage_ms": 310.0}, "phases": [], "marks": [], "outages": []}})");
  folder_.write("drills/20261218-190000-power-off/report.html", "<!doctype html><style>p{}</style>");
  open({.state_dir = folder_.path()});
  const Json drills = Json::parse(get("/api/drills")->body);
  ASSERT_EQ(drills.size(), 1U);
  EXPECT_EQ(drills[0]["outage_ms"], 310.0);
  EXPECT_EQ(drills[0]["verdict_ms"], nullptr);
  const auto report = get("/drills/20261218-190000-power-off");
  EXPECT_EQ(report->body, "<!doctype html><style>p{}</style>");
  EXPECT_EQ(report->get_header_value_count("Content-Security-Policy"), 1U);
  EXPECT_THAT(report->get_header_value("Content-Security-Policy"), HasSubstr("sandbox"));
  EXPECT_EQ(get("/drills/20261218-190001-power-off")->status, 404);
  EXPECT_EQ(get("/drills/../records.jsonl")->status, 404);
}

TEST_F(ThePage, ShowsNodesWhosePagesItsConfigurationNames) {
  serve_agent();
  open();
  DashboardConfig config{
      .fleet = {.pages = {"http://127.0.0.1:" + std::to_string(dashboard_->port()), "http://127.0.0.1:1"}}};
  config.port = 0;
  const auto other = Dashboard::open(std::move(config), folder_ / "nobody.sock");
  ASSERT_TRUE(other) << other.error();
  Json rows;
  const auto known = [&] {
    return ask([&](auto&) { return httplib::Client("127.0.0.1", (*other)->port()).Get("/api/fleet-pages"); });
  };
  do {
    rows = Json::parse(known()->body);
  } while (rows[1]["problem"] == "not queried yet");
  EXPECT_EQ(rows[0]["node"], "alpha");
  EXPECT_EQ(rows[0]["problem"], "");
  EXPECT_THAT(std::string(rows[1]["problem"]), HasSubstr("cannot connect"));
}

TEST_F(ThePage, IsServedUnderItsOwnNamesAlone) {
  serve_agent();
  open({.hosts = {"alpha"}});
  EXPECT_EQ(get("/api/status", {{"Host", "alpha:7480"}})->status, 200);
  EXPECT_EQ(get("/api/status", {{"Host", "evil.example:7480"}})->status, 403);
  EXPECT_THAT(answer_to("GET /api/status HTTP/1.1\r\n\r\n"), testing::ContainsRegex(" 40[03] "));
  EXPECT_THAT(answer_to("GET / HTTP/1.1\r\nHost: localhost\r\nHost: evil.example\r\n\r\n"), HasSubstr(" 403 "));
}

TEST_F(ThePage, ActsForItsOwnPageAlone) {
  serve_agent();
  open({.actions = true});
  const std::string pool = R"({"pools": ["pool-b"]})";
  const auto status = [&](const std::string& origin, const char* type = "application/json") {
    return post("/api/takeover", {{"Origin", origin}}, pool, type)->status;
  };
  EXPECT_EQ(status("http://evil.example"), 403);
  EXPECT_EQ(status("null"), 403);
  EXPECT_EQ(status(own(), "text/plain"), 415);
  EXPECT_EQ(post("/api/takeover", {}, pool)->status, 403);
  EXPECT_EQ(get("/api/takeover")->status, 404);
  EXPECT_THAT(handler_.commands, IsEmpty());

  const auto done = post("/api/takeover", {{"Origin", own()}}, pool);
  EXPECT_EQ(done->status, 200);
  EXPECT_EQ(Json::parse(done->body), (Json{{"accepted", true}, {"reason", "begun"}, {"decision", 7}}));
  ASSERT_EQ(handler_.commands.size(), 1U);
  EXPECT_EQ(handler_.commands[0].kind, OperatorCommand::Kind::takeover);
  EXPECT_FALSE(handler_.commands[0].force);
  EXPECT_THAT(handler_.commands[0].pools, ElementsAre(1U));
  EXPECT_THAT(handler_.commands[0].by, HasSubstr(" at 127.0.0.1 (web)"));
  EXPECT_EQ(post("/api/giveback", {{"Origin", own()}}, pool)->status, 200);
  EXPECT_EQ(handler_.commands.back().kind, OperatorCommand::Kind::giveback);
}

TEST_F(ThePage, OnlyLooksWhereTheConfigurationAllowsNoMore) {
  serve_agent();
  open();
  const httplib::Headers headers{{"Origin", own()}};
  const auto answer = post("/api/takeover", headers, R"({"pools": ["pool-b"]})");
  EXPECT_EQ(answer->status, 403);
  EXPECT_THAT(answer->body, HasSubstr("dashboard.actions"));
  EXPECT_THAT(handler_.commands, IsEmpty());
}

TEST_F(ThePage, AllowsOnlyTheListedOperations) {
  serve_agent();
  open({.actions = true, .operations = {{"giveback"}}});
  const httplib::Headers headers{{"Origin", own()}};
  EXPECT_EQ(post("/api/takeover", headers, R"({"pools": ["pool-b"]})")->status, 403);
  EXPECT_EQ(post("/api/operation", headers, R"({"action": "pool-stop", "pool": "pool-b"})")->status, 403);
  EXPECT_THAT(handler_.commands, IsEmpty());
  EXPECT_EQ(post("/api/giveback", headers, R"({"pools": ["pool-b"]})")->status, 200);
}

TEST_F(ThePage, RefusesAnOrdinaryAccountAlsoForAListedOperation) {
  if (::geteuid() != 0) GTEST_SKIP() << "needs root";
  serve_agent();
  for (const bool any_account : {false, true}) {
    open({.actions = true, .operations = {{"giveback"}}, .any_account = any_account});
    const httplib::Headers headers{{"Origin", own()}};
    ::setfsuid(65534);  // the owner of this thread's new sockets
    const auto answer = post("/api/giveback", headers, R"({"pools": ["pool-b"]})");
    ::setfsuid(0);
    EXPECT_EQ(answer->status, any_account ? 200 : 403);
    EXPECT_EQ(handler_.commands.size(), any_account ? 1U : 0U);
  }
}

TEST_F(ThePage, AnswersWhatIsMalformedOrTooLargeAndGoesOn) {
  serve_agent();
  open({.actions = true});
  const httplib::Headers headers{{"Origin", own()}};
  EXPECT_EQ(post("/api/takeover", headers, "{\"pools\":")->status, 400);
  EXPECT_EQ(post("/api/takeover", headers, std::string(5000, ' '))->status, 413);
  EXPECT_THAT(
      answer_to("POST /api/takeover HTTP/1.1\r\nHost: localhost\r\nContent-Length: 99999999999999999999\r\n\r\n"),
      HasSubstr(" 413 "));
  EXPECT_THAT(answer_to("POST /api/takeover HTTP/1.1\r\nHost: localhost\r\nTransfer-Encoding: chunked\r\n\r\n"),
              HasSubstr(" 411 "));
  EXPECT_THAT(answer_to("DELETE /api/takeover HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n"),
              HasSubstr(" 405 "));
  answer_to(std::string("\0\xff garbage\r\n\r\n", 14));
  EXPECT_THAT(answer_to("GET /" + std::string(90'000, 'a') + " HTTP/1.1\r\nHost: localhost\r\n\r\n"),
              Not(HasSubstr(" 200 ")));
  std::string endless = "GET / HTTP/1.1\r\n";
  while (endless.size() < 100'000) endless += "X-More: " + std::string(1000, 'x') + "\r\n";
  answer_to(endless);
  EXPECT_THAT(handler_.commands, IsEmpty());
  EXPECT_EQ(get("/api/status")->status, 200);
}

TEST_F(ThePage, LetsSlowClientsGo) {
  serve_agent();
  open({}, {.idle_s = 1});
  Browser silent(dashboard_->port());
  Browser halting(dashboard_->port());
  halting.send("GET / HTTP/1.1\r\nHost: loc");
  EXPECT_TRUE(loop_.run_until([&] { return silent.closed() && halting.closed(); }));
}

TEST_F(ThePage, LimitsTheConnectionsOfOneAddress) {
  serve_agent();
  open({}, {.connections_per_address = 2, .idle_s = 300});
  {
    const Browser first(dashboard_->port());
    const Browser second(dashboard_->port());
    Browser third(dashboard_->port());
    EXPECT_TRUE(loop_.run_until([&] { return third.closed(); }));
  }
  wait_for_status(200);
}

TEST_F(ThePage, ASessionLastsUntilItsLogoutAndAViewerCannotAct) {
  serve_agent();
  open({.actions = true,
        .users = {{"anna", cli::password_hash("secret")}, {"ben", cli::password_hash("other")}},
        .viewers = {"ben"}});
  const auto session_of = [&](const std::string& body) {
    const std::string cookie = post("/api/login", {{"Origin", own()}}, body)->get_header_value("Set-Cookie");
    EXPECT_THAT(cookie, HasSubstr("HttpOnly; SameSite=Strict"));
    return httplib::Headers{{"Origin", own()}, {"Cookie", cookie.substr(0, cookie.find(';'))}};
  };
  const httplib::Headers anna = session_of(R"({"name": "anna", "password": "secret"})");
  const httplib::Headers ben = session_of(R"({"name": "ben", "password": "other"})");
  EXPECT_EQ(post("/api/login", {{"Origin", own()}}, R"({"name": "anna", "password": "guess"})")->status, 401);
  EXPECT_EQ(post("/api/login", {{"Origin", own()}}, R"({"name": 1})")->status, 400);
  EXPECT_EQ(get("/api/status", ben)->status, 200);
  EXPECT_EQ(post("/api/takeover", ben, R"({"pools": ["pool-b"]})")->status, 403);
  EXPECT_THAT(handler_.commands, IsEmpty());
  EXPECT_EQ(post("/api/takeover", anna, R"({"pools": ["pool-b"]})")->status, 200);
  EXPECT_THAT(handler_.commands.at(0).by, HasSubstr(" for anna at 127.0.0.1"));
  post("/api/logout", anna, "{}");
  for (const char* path : {"/api/status", "/api/history", "/api/session", "/metrics", "/drills/x"})
    EXPECT_EQ(get(path, anna)->status, 401) << path;
}

// A certificate of its own, as an operator would make one with openssl.
void write_certificate(const std::string& certificate, const std::string& key) {
  EVP_PKEY* pair = EVP_EC_gen("P-256");
  X509* x509 = X509_new();
  ASN1_INTEGER_set(X509_get_serialNumber(x509), 1);
  X509_gmtime_adj(X509_getm_notBefore(x509), 0);
  X509_gmtime_adj(X509_getm_notAfter(x509), 3600);
  X509_set_pubkey(x509, pair);
  X509_sign(x509, pair, EVP_sha256());
  std::FILE* file = std::fopen(certificate.c_str(), "w");
  PEM_write_X509(file, x509);
  std::fclose(file);
  file = std::fopen(key.c_str(), "w");
  PEM_write_PrivateKey(file, pair, nullptr, nullptr, 0, nullptr, nullptr);
  std::fclose(file);
  X509_free(x509);
  EVP_PKEY_free(pair);
}

TEST_F(ThePage, IsForWhoeverHasAPasswordWhereThereAreUsers) {
  serve_agent();
  write_certificate(folder_ / "cert.pem", folder_ / "key.pem");
  open({.actions = true,
        .certificate = folder_ / "cert.pem",
        .certificate_key = folder_ / "key.pem",
        .users = {{"anna", cli::password_hash("secret")}}});
  const auto over_tls = [&](const char* name, const char* password) {
    auto answer = std::async(std::launch::async, [&] {
      httplib::SSLClient client("127.0.0.1", dashboard_->port());
      client.enable_server_certificate_verification(false);
      if (*name != '\0') client.set_basic_auth(name, password);
      return client.Get("/api/status");
    });
    EXPECT_TRUE(loop_.run_until([&] { return answer.wait_for(std::chrono::seconds(0)) == std::future_status::ready; }));
    const auto result = answer.get();
    return result ? result->status : 0;
  };
  EXPECT_EQ(over_tls("", ""), 401);
  EXPECT_EQ(over_tls("anna", "secret"), 200);
  testing::internal::CaptureStderr();
  EXPECT_EQ(over_tls("anna", "Secret"), 401);
  EXPECT_EQ(testing::internal::GetCapturedStderr(), "<4>hapair-dashboard: failed login from 127.0.0.1 as \"anna\"\n");
  EXPECT_FALSE(get("/"));  // not without TLS
}

TEST(APage, IsNotServedWhereTheCertificateCannotBeRead) {
  const auto opened = Dashboard::open({.port = 0, .certificate = "/none/cert.pem", .certificate_key = "/none/key.pem"},
                                      "/none/hapair.sock");
  ASSERT_FALSE(opened);
  EXPECT_THAT(opened.error(), HasSubstr("/none/cert.pem"));
}

TEST(APage, SaysThatItsPortIsTaken) {
  const auto first = Dashboard::open({.port = 0}, "/none/hapair.sock");
  ASSERT_TRUE(first);
  const auto second = Dashboard::open({.port = static_cast<std::uint16_t>((*first)->port())}, "/none/hapair.sock");
  ASSERT_FALSE(second);
  EXPECT_THAT(second.error(), HasSubstr("another program uses the port"));
}

class ALogin : public testing::Test {
 protected:
  Login::Answer check(const Credentials& given, const char* source, int after_ms) {
    return login_.check(given, source, Instant() + std::chrono::milliseconds(after_ms));
  }

  inline static const Credentials kRight{"anna", "secret"};
  inline static const Credentials kWrong{"anna", "sec"};
  Login login_{{{"anna", cli::password_hash("secret")}}};
};

TEST_F(ALogin, IsNotGuessedFasterThanOnceASecond) {
  EXPECT_EQ(check(kWrong, "192.0.2.1", 0), Login::Answer::wrong);
  EXPECT_EQ(check(kRight, "192.0.2.1", 999), Login::Answer::busy);
  EXPECT_EQ(check(kRight, "192.0.2.1", 1000), Login::Answer::known);
}

TEST_F(ALogin, IsNotGuessedFasterOnceItIsCached) {
  EXPECT_EQ(check(kRight, "192.0.2.2", 0), Login::Answer::known);
  EXPECT_EQ(check(kWrong, "192.0.2.1", 0), Login::Answer::wrong);
  EXPECT_EQ(check(kRight, "192.0.2.1", 1), Login::Answer::busy);
}

TEST_F(ALogin, AcceptsSimultaneousRequestsWithTheRightPassword) {
  auto other = std::async(std::launch::async, [this] { return check(kRight, "192.0.2.1", 0); });
  EXPECT_EQ(check(kRight, "192.0.2.1", 0), Login::Answer::known);
  EXPECT_EQ(other.get(), Login::Answer::known);
}

TEST_F(ALogin, IsNotLockedOutByAnotherName) {
  EXPECT_EQ(check({"ben", "old"}, "192.0.2.1", 0), Login::Answer::wrong);
  EXPECT_EQ(check(kRight, "192.0.2.1", 1), Login::Answer::known);
}

TEST_F(ALogin, EndsASessionThatIsNotUsed) {
  const std::string token = login_.begin_session("anna", Instant());
  EXPECT_EQ(login_.user_of(token, Instant() + std::chrono::hours(11)), "anna");
  EXPECT_EQ(login_.user_of(token, Instant() + std::chrono::hours(24)), std::nullopt);
}

TEST_F(ALogin, IsNotLockedOutByAnotherSource) {
  EXPECT_EQ(check(kWrong, "192.0.2.1", 0), Login::Answer::wrong);
  EXPECT_EQ(check(kRight, "192.0.2.2", 1), Login::Answer::known);
}

}  // namespace
}  // namespace hapair::dashboard
