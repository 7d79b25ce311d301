// A full-screen terminal display. The terminal is restored on any exit except SIGKILL.
#pragma once

#include <termios.h>

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "agent/tools/render/text.h"
#include "ccm/base/fd.h"
#include "ccm/base/time.h"

namespace hapair::cli {

class Screen {
 public:
  // Why there is no usable terminal; empty if there is one.
  static std::string missing();
  static std::expected<Screen, std::string> open();
  Screen(Screen&& other) noexcept;
  Screen(const Screen&) = delete;
  Screen& operator=(Screen&&) = delete;
  ~Screen();

  struct Size {
    std::size_t rows = 24;
    std::size_t columns = 80;
  };
  [[nodiscard]] Size size() const;
  [[nodiscard]] bool coloured() const { return coloured_; }

  // Uses one write, to avoid flicker.
  void draw(const std::vector<std::string>& lines);

  enum class Event : std::uint8_t { time_passed, resized, end };  // end: q, Ctrl-C, a signal, or a lost terminal
  Event wait(Duration length);

 private:
  Screen(const termios& before, Fd signals, bool coloured);

  termios before_{};
  Fd signals_;
  bool coloured_ = false;
  bool owned_ = true;
};

}  // namespace hapair::cli
