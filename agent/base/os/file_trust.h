// Tells whether an ordinary account could change a file that root runs or obeys.
#pragma once

#include <expected>
#include <string>

namespace hapair::agent {

// Fails with the cause and its remedy if such an account can write or replace the file, a link to it, or a folder above
// either. The owner of the running program is trusted, because that account could replace the program itself.
std::expected<void, std::string> check_trusted(const std::string& path);

// Replaces this process by the program if it is trusted. Otherwise prints the cause, and returns a shell's exit status.
int run_if_trusted(const std::string& program);

}  // namespace hapair::agent
