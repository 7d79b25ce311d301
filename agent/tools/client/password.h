// The passwords of dashboard.users.
#pragma once

#include <expected>
#include <string>

namespace hapair::cli {

// Empty if there is not enough memory.
std::string password_hash(const std::string& password);
// Asks twice on a terminal, without echo, and otherwise reads one line. Returns the hash.
std::expected<std::string, std::string> ask_for_new_password();

}  // namespace hapair::cli
