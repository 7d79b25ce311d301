// Questions at a terminal.
#pragma once

#include <fmt/core.h>
#include <cstdio>
#include <iostream>
#include <optional>
#include <string>

namespace hapair::cli {

// Prompts if a user can answer. After an invalid answer it shows the error and asks again.
class Dialog {
 public:
  explicit Dialog(bool asks) : asks_(asks) {}
  [[nodiscard]] bool asks() const { return asks_; }
  [[nodiscard]] bool has_asked() const { return asked_; }
  [[nodiscard]] const std::string& failure() const { return failure_; }

  void say(const std::string& text) const {
    if (asks_) std::fprintf(stderr, "%s\n", text.c_str());
  }
  // `take` parses an answer, and `usual` is the default. Returns empty if the input ends; failure() says why.
  template <class Take>
  auto ask(const std::string& question, const std::string& usual, const Take& take)
      -> std::optional<typename decltype(take(std::string()))::value_type> {
    asked_ = true;
    while (failure_.empty()) {
      std::fprintf(stderr, "%s%s: ", question.c_str(), usual.empty() ? "" : (" [" + usual + "]").c_str());
      std::string line;
      if (!std::getline(std::cin, line)) {
        std::fputc('\n', stderr);
        failure_ = "input ended before the last question; nothing was written";
        break;
      }
      line.erase(0, line.find_first_not_of(" \t"));
      line.erase(line.find_last_not_of(" \t\r") + 1);
      auto taken = take(line.empty() ? usual : line);
      if (taken) return *taken;
      std::fprintf(stderr, "  %s\n", taken.error().c_str());
    }
    return std::nullopt;
  }
  // Uses the flag's value, or asks if it is missing.
  template <class Take>
  auto flag_or_ask(const char* flag, const std::string& given, const std::string& question, const std::string& usual,
                   const Take& take) -> std::optional<typename decltype(take(std::string()))::value_type> {
    if (given.empty() && asks_) return ask(question, usual, take);
    auto taken = take(given.empty() ? usual : given);
    if (taken) return *taken;
    fail(fmt::format("{}: {}", flag, taken.error()));
    return std::nullopt;
  }
  void fail(const std::string& why) {
    if (failure_.empty()) failure_ = why;
  }

 private:
  bool asks_;
  bool asked_ = false;
  std::string failure_;
};

}  // namespace hapair::cli
