#include "agent/tools/cli/commands/screen.h"

#include <poll.h>
#include <sys/ioctl.h>
#include <sys/signalfd.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdlib>
#include <string_view>
#include <utility>

namespace hapair::cli {
namespace {

// xterm sequences that all current terminals support: alternate screen, cursor and line wrap.
constexpr std::string_view kBegin = "\x1b[?1049h\x1b[?25l\x1b[?7l\x1b[2J";
constexpr std::string_view kEnd = "\x1b[?7h\x1b[?25h\x1b[?1049l";

void write_all(std::string_view text) {
  while (!text.empty()) {
    const ssize_t n = ::write(STDOUT_FILENO, text.data(), text.size());
    if (n < 0 && errno == EINTR) continue;
    if (n <= 0) return;  // the terminal is gone; the next wait reports that
    text.remove_prefix(static_cast<std::size_t>(n));
  }
}

}  // namespace

std::string Screen::missing() {
  if (::isatty(STDIN_FILENO) != 1 || ::isatty(STDOUT_FILENO) != 1) return "this command needs a terminal";
  return shows_colour(std::getenv("TERM"), nullptr) ? "" : "this terminal type (TERM) does not support live updates";
}

std::expected<Screen, std::string> Screen::open() {
  if (std::string why = missing(); !why.empty()) return std::unexpected(std::move(why));
  termios before{};
  if (::tcgetattr(STDIN_FILENO, &before) != 0) return std::unexpected(errno_text("cannot read the terminal settings"));
  sigset_t signals;
  ::sigemptyset(&signals);
  for (const int each : {SIGWINCH, SIGINT, SIGTERM, SIGHUP, SIGQUIT}) ::sigaddset(&signals, each);
  ::sigprocmask(SIG_BLOCK, &signals, nullptr);
  Fd fd(::signalfd(-1, &signals, SFD_CLOEXEC | SFD_NONBLOCK));
  if (!fd.valid()) return std::unexpected(errno_text("signalfd"));
  // Raw mode without echo. Ctrl-C and Ctrl-Z arrive as keys.
  termios raw = before;
  raw.c_lflag &= static_cast<tcflag_t>(~(ICANON | ECHO | ISIG));
  raw.c_cc[VMIN] = 0;
  raw.c_cc[VTIME] = 0;
  if (::tcsetattr(STDIN_FILENO, TCSANOW, &raw) != 0)
    return std::unexpected(errno_text("cannot change the terminal settings"));
  return Screen(before, std::move(fd), shows_colour(std::getenv("TERM"), std::getenv("NO_COLOR")));
}

Screen::Screen(const termios& before, Fd signals, bool coloured)
    : before_(before), signals_(std::move(signals)), coloured_(coloured) {
  write_all(kBegin);
}

Screen::Screen(Screen&& other) noexcept
    : before_(other.before_),
      signals_(std::move(other.signals_)),
      coloured_(other.coloured_),
      owned_(std::exchange(other.owned_, false)) {}

Screen::~Screen() {
  if (!owned_) return;
  write_all(kEnd);
  ::tcsetattr(STDIN_FILENO, TCSAFLUSH, &before_);
}

Screen::Size Screen::size() const {
  winsize found{};
  if (::ioctl(STDOUT_FILENO, TIOCGWINSZ, &found) != 0 || found.ws_row == 0 || found.ws_col == 0) return {};
  return {.rows = found.ws_row, .columns = found.ws_col};
}

void Screen::draw(const std::vector<std::string>& lines) {
  std::string out = "\x1b[H";
  for (const std::string& line : lines) {
    out += line + "\x1b[K";  // clear the rest of the line
    if (&line != &lines.back()) out += "\r\n";
  }
  write_all(out + "\x1b[J");
}

Screen::Event Screen::wait(Duration length) {
  constexpr char kCtrlC = 3;
  const SystemClock clock;
  const Instant end = clock.now() + length;
  while (true) {
    const auto left = (end - clock.now()) / std::chrono::milliseconds(1);
    if (left <= 0) return Event::time_passed;
    std::array<pollfd, 2> watched{{{STDIN_FILENO, POLLIN, 0}, {signals_.get(), POLLIN, 0}}};
    if (::poll(watched.data(), watched.size(), static_cast<int>(left)) < 0 && errno != EINTR) return Event::end;
    signalfd_siginfo signal{};
    if (::read(signals_.get(), &signal, sizeof signal) == sizeof signal) {
      return signal.ssi_signo == SIGWINCH ? Event::resized : Event::end;
    }
    if (watched[0].revents == 0) continue;
    std::array<char, 64> keys{};
    const ssize_t n = ::read(STDIN_FILENO, keys.data(), keys.size());
    if (n <= 0) return Event::end;
    for (const char key : std::string_view(keys.data(), static_cast<std::size_t>(n))) {
      if (key == 'q' || key == 'Q' || key == kCtrlC) return Event::end;
    }
  }
}

}  // namespace hapair::cli
