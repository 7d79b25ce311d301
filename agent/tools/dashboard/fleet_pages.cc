#include "agent/tools/dashboard/fleet_pages.h"

#include <httplib.h>

#include <utility>

#include "ccm/base/fd.h"

namespace hapair::dashboard {
namespace {

using cli::Json;

constexpr Duration kWantedFor = std::chrono::seconds(15);  // polling continues this long after the last request
constexpr std::size_t kMaxStatusBytes = std::size_t{1} << 20;
constexpr std::size_t kMaxLoginBytes = 1024;

// Another node's answer is untrusted, so its types are checked.
std::string text(const Json& json, const char* key) {
  const auto it = json.find(key);
  return it != json.end() && it->is_string() ? it->get<std::string>() : std::string();
}

std::string sentence_of(httplib::Error error) {
  using httplib::Error;
  if (error == Error::Connection || error == Error::ConnectionTimeout) return "cannot connect";
  if (error == Error::SSLConnection || error == Error::SSLLoadingCerts || error == Error::SSLServerVerification) {
    return "its certificate cannot be verified with dashboard.fleet.ca_file";
  }
  return "no answer (" + httplib::to_string(error) + ")";
}

Json unknown(const std::string& page, const std::string& problem) { return {{"page", page}, {"problem", problem}}; }

// One node's row in the fleet table.
Json row_of(const std::string& page, const Json& status) {
  Json row{{"page", page}, {"problem", ""}};
  for (const char* key : {"pair", "node", "state", "to_do"}) row[key] = text(status, key);
  const Json health = status.value("health", Json());
  for (const char* key : {"level", "headline"}) row[key] = text(health, key);
  row["pools"] = Json::array();
  const auto pools = status.find("pools");
  if (pools == status.end() || !pools->is_array()) return row;
  for (const Json& pool : *pools) {
    if (pool.is_object()) row["pools"].push_back({{"name", text(pool, "name")}, {"state", text(pool, "state")}});
  }
  return row;
}

}  // namespace

std::expected<std::unique_ptr<FleetPages>, std::string> FleetPages::open(const agent::FleetPagesConfig& config,
                                                                         Duration pace) {
  std::string login;
  if (!config.login_file.empty()) {
    auto text = read_file(config.login_file, kMaxLoginBytes);
    if (!text) return std::unexpected("dashboard.fleet.login_file: " + text.error());
    login = text->substr(0, text->find('\n'));
    if (login.find(':') == std::string::npos) {
      return std::unexpected("dashboard.fleet.login_file: " + config.login_file + " has no NAME:PASSWORD line");
    }
  }
  return std::unique_ptr<FleetPages>(new FleetPages(config, std::move(login), pace));
}

FleetPages::FleetPages(agent::FleetPagesConfig config, std::string login, Duration pace)
    : config_(std::move(config)), login_(std::move(login)), pace_(pace) {
  for (const std::string& page : config_.pages) rows_.push_back(unknown(page, "not queried yet"));
  if (!rows_.empty()) thread_ = std::thread([this] { run(); });
}

FleetPages::~FleetPages() {
  {
    const std::scoped_lock lock(mutex_);
    ending_ = true;
  }
  changed_.notify_all();
  if (thread_.joinable()) thread_.join();
}

Json FleetPages::rows() {
  const std::scoped_lock lock(mutex_);
  wanted_until_ = clock_.now() + kWantedFor;
  changed_.notify_all();
  return rows_;
}

void FleetPages::run() {
  std::unique_lock lock(mutex_);
  while (true) {
    changed_.wait(lock, [this] { return ending_ || clock_.now() < wanted_until_; });
    for (std::size_t i = 0; i < config_.pages.size() && !ending_; ++i) {
      lock.unlock();
      Json row = ask(config_.pages[i]);
      lock.lock();
      rows_[i] = std::move(row);
    }
    if (ending_ || changed_.wait_for(lock, pace_, [this] { return ending_; })) return;
  }
}

Json FleetPages::ask(const std::string& page) const {
  httplib::Client client(page);
  client.set_connection_timeout(std::chrono::seconds(1));
  client.set_read_timeout(std::chrono::seconds(3));
  if (!config_.ca_file.empty()) client.set_ca_cert_path(config_.ca_file);
  const std::size_t colon = login_.find(':');
  if (!login_.empty()) client.set_basic_auth(login_.substr(0, colon), login_.substr(colon + 1));
  std::string body;
  const auto answer = client.Get("/api/status", [&body](const char* data, std::size_t bytes) {
    body.append(data, bytes);
    return body.size() <= kMaxStatusBytes;
  });
  if (!answer) return unknown(page, sentence_of(answer.error()));
  const Json status = Json::parse(body, nullptr, false);
  if (!status.is_object()) return unknown(page, "the response is not a hapair status");
  if (answer->status != 200)
    return unknown(page, "HTTP " + std::to_string(answer->status) + ": " + text(status, "error"));
  return row_of(page, status);
}

}  // namespace hapair::dashboard
