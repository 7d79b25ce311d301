#include "agent/tools/client/password.h"

#include <sodium.h>
#include <termios.h>
#include <unistd.h>

#include <array>
#include <cstdio>
#include <iostream>

namespace hapair::cli {
namespace {

constexpr std::size_t kLongestPassword = 512;

std::string read_password(const char* prompt) {
  termios before{};
  const bool terminal = ::tcgetattr(STDIN_FILENO, &before) == 0;
  if (terminal) {
    termios silent = before;
    silent.c_lflag &= ~static_cast<tcflag_t>(ECHO);
    ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &silent);
    std::fputs(prompt, stderr);
  }
  std::string password;
  std::getline(std::cin, password);
  if (terminal) ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &before);
  if (terminal) std::fputs("\n", stderr);
  if (password.ends_with('\r')) password.pop_back();
  return password;
}

}  // namespace

std::string password_hash(const std::string& password) {
  std::array<char, crypto_pwhash_STRBYTES> hash{};
  const bool made = ::sodium_init() >= 0 &&
                    crypto_pwhash_str(hash.data(), password.data(), password.size(), crypto_pwhash_OPSLIMIT_INTERACTIVE,
                                      crypto_pwhash_MEMLIMIT_INTERACTIVE) == 0;
  return made ? hash.data() : "";
}

std::expected<std::string, std::string> ask_for_new_password() {
  const std::string password = read_password("Password: ");
  if (password.empty()) return std::unexpected("the password must not be empty");
  if (password.size() > kLongestPassword) return std::unexpected("the password must not be longer than 512 bytes");
  if (::isatty(STDIN_FILENO) == 1 && read_password("Repeat the password: ") != password)
    return std::unexpected("the passwords do not match");
  std::string hash = password_hash(password);
  if (hash.empty()) return std::unexpected("there is not enough memory (64 MiB) for the hash");
  return hash;
}

}  // namespace hapair::cli
