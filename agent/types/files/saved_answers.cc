#include "agent/types/files/saved_answers.h"

#include <arpa/nameser.h>
#include <fcntl.h>
#include <fmt/core.h>
#include <resolv.h>
#include <unistd.h>
#include <algorithm>
#include <cstdio>
#include <iterator>
#include "agent/base/os/folders.h"
#include "agent/base/os/text.h"
#include "agent/types/files/settings.h"

namespace hapair::files {
namespace {

constexpr std::ptrdiff_t kMostAnswers = 10000;

std::optional<ns_msg> parse_message(std::string_view message) {
  ns_msg parsed{};
  const auto* bytes = reinterpret_cast<const unsigned char*>(message.data());
  return ::ns_initparse(bytes, static_cast<int>(message.size()), &parsed) == 0 ? std::optional(parsed) : std::nullopt;
}

// Empty for a name that cannot be a file's name.
std::string file_name(const DnsQuestion& question) {
  constexpr std::size_t kLongestName = 230;
  if (!letters_and(question.name, "._-") || question.name.size() > kLongestName) return {};
  return fmt::format("{}-{}", question.type, question.name);
}

// A record's lifetime has 4 bytes, and is followed by the 2 bytes of its data's length.
void clear_lifetimes(std::string& answer) {
  auto message = parse_message(answer);
  for (const ns_sect section : {ns_s_an, ns_s_ns, ns_s_ar}) {
    ns_rr record{};
    for (int i = 0; message && ::ns_parserr(&*message, section, i, &record) == 0; ++i) {
      if (record.type != ns_t_opt) std::fill_n(answer.begin() + (record.rdata - ns_msg_base(*message)) - 6, 4, '\0');
    }
  }
}

}  // namespace

std::optional<DnsQuestion> question_in(std::string_view message) {
  auto parsed = parse_message(message);
  ns_rr record{};
  if (!parsed || ns_msg_count(*parsed, ns_s_qd) != 1 || ::ns_parserr(&*parsed, ns_s_qd, 0, &record) != 0)
    return std::nullopt;
  return DnsQuestion{in_lower_case(static_cast<const char*>(record.name)), record.type};
}

std::optional<std::string> SavedAnswers::find(const DnsQuestion& question) const {
  auto answer = read_file(fmt::format("/proc/self/fd/{}/{}", folder_.get(), file_name(question)), NS_MAXMSG);
  return answer && question_in(*answer) == question ? std::optional(std::move(*answer)) : std::nullopt;
}

void SavedAnswers::save(const DnsQuestion& question, std::string answer) const {
  const std::string name = file_name(question);
  if (name.empty() || question_in(answer) != question) return;
  std::fill_n(answer.begin(), 2, '\0');
  clear_lifetimes(answer);
  const std::optional<std::string> old = find(question);
  const std::string folder = fmt::format("/proc/self/fd/{}", folder_.get());
  if (old == answer || (!old && std::ssize(names_in(folder)) >= kMostAnswers)) return;
  const std::string temporary = fmt::format("{}~{}", name, ::gettid());
  const Fd file(::openat(folder_.get(), temporary.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600));
  if (::write(file.get(), answer.data(), answer.size()) != static_cast<ssize_t>(answer.size()) ||
      ::fsync(file.get()) != 0 || ::renameat(folder_.get(), temporary.c_str(), folder_.get(), name.c_str()) != 0)
    ::unlinkat(folder_.get(), temporary.c_str(), 0);
  ::fsync(folder_.get());
}

void SavedAnswers::forget(const DnsQuestion& question) const {
  ::unlinkat(folder_.get(), file_name(question).c_str(), 0);
}

}  // namespace hapair::files
