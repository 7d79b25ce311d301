// The CHAP credentials of an iSCSI target. Errors never show the file's content.
#pragma once

#include <expected>
#include <string>

namespace hapair::block {

// All are empty without CHAP.
struct ChapSecrets {
  std::string user;
  std::string secret;
  std::string target_user;  // empty: the target does not authenticate itself
  std::string target_secret;

  // What was probably not meant to be part of the credentials, such as "quotes". Empty if there is nothing.
  [[nodiscard]] std::string stray_text() const;
};

// The file has the line "USER SECRET", and for mutual CHAP a second one for the target. An empty path means no CHAP.
std::expected<ChapSecrets, std::string> read_chap_file(const std::string& path);

}  // namespace hapair::block
