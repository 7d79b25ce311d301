// The last DNS answer to each question, kept on the pool so that it moves with it. Each file holds one message in the
// format of RFC 1035, with all lifetimes and the ID set to zero.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include "ccm/base/fd.h"

namespace hapair::files {

struct DnsQuestion {
  std::string name;  // in lower case
  int type = 0;

  bool operator==(const DnsQuestion&) const = default;
};

// Returns nothing if the message is invalid, or does not have exactly one question.
std::optional<DnsQuestion> question_in(std::string_view message);

// May be used by several threads.
class SavedAnswers {
 public:
  explicit SavedAnswers(Fd folder) : folder_(std::move(folder)) {}

  [[nodiscard]] std::optional<std::string> find(const DnsQuestion& question) const;
  // Errors are ignored: the answer is then not available while the name servers are down.
  void save(const DnsQuestion& question, std::string answer) const;
  void forget(const DnsQuestion& question) const;

 private:
  Fd folder_;
};

}  // namespace hapair::files
