// Tells whether an ordinary account could change a file that root runs or obeys.
#pragma once

#include <expected>
#include <string>
#include <vector>

namespace hapair::agent {

// Fails with the cause and its remedy if such an account can write or replace the file, a link to it, or a folder above
// either. The owner of the running program is trusted, because that account could replace the program itself.
std::expected<void, std::string> check_trusted(const std::string& path);

// The program of a command, and the script that follows if that is an interpreter.
std::vector<std::string> scripts_in(const std::vector<std::string>& command);

// Replaces this process by the program if it is trusted. Otherwise prints the cause, and returns a shell's exit status.
int run_if_trusted(const std::string& program);

}  // namespace hapair::agent
