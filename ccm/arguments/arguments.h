// Command-line parsing for every program. CLI11 does the work behind this interface, so that only one source file has
// to compile it.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <variant>
#include <vector>

namespace CLI {
class App;
class Option;
}  // namespace CLI

namespace hapair::arguments {

// The variable that receives an option's value. It must outlive the parser.
using Destination =
    std::variant<std::string*, std::vector<std::string>*, int*, unsigned*, std::int64_t*, std::uint64_t*, double*,
                 std::optional<std::uint64_t>*, std::tuple<std::string, std::string, std::int64_t>*>;

struct OptionInfo {
  std::vector<std::string> names;  // "-f", "--follow"; a positional argument has one name, without dashes
  std::string type_name;           // empty for a flag
  std::string default_value;
  std::string description;
  bool positional = false;
  bool required = false;
  bool repeatable = false;
};

// A handle to an option that a Parser owns.
class Option {
 public:
  explicit Option(CLI::Option* option) : option_(option) {}

  Option type_name(const std::string& name);
  Option required();
  Option show_default();
  Option from_environment(const std::string& variable);
  Option range(int min, int max);
  Option range(std::uint64_t min, std::uint64_t max);
  Option one_of(const std::vector<std::string>& values);
  // `problem_with` returns an empty string for a valid value.
  Option check(std::function<std::string(const std::string&)> problem_with);

  [[nodiscard]] bool given() const;

 private:
  CLI::Option* option_;
};

// A handle to the program or to one of its subcommands, which a Parser owns.
class Command {
 public:
  explicit Command(CLI::App* app) : app_(app) {}

  // A name without dashes makes a positional argument.
  template <typename Value>
  Option add_option(const std::string& names, Value& value, const std::string& description = {}) {
    return bind(names, &value, description);
  }
  // A name that starts with "!" clears the flag.
  void add_flag(const std::string& names, bool& value, const std::string& description);
  Command add_subcommand(const std::string& name, const std::string& description = {});
  void require_subcommand();
  // Subcommands added afterwards also accept this command's options.
  void share_options();
  void hide();
  // The heading under which the help lists this subcommand.
  void set_heading(const std::string& heading);
  void footer(const std::string& text);
  void on_chosen(std::function<void()> callback);

  [[nodiscard]] bool chosen() const;
  [[nodiscard]] std::string name() const;
  [[nodiscard]] std::vector<OptionInfo> options() const;
  [[nodiscard]] std::vector<Command> visible_subcommands() const;
  [[nodiscard]] std::optional<Command> chosen_subcommand() const;

  auto operator<=>(const Command&) const = default;

 private:
  Option bind(const std::string& names, Destination destination, const std::string& description);

  CLI::App* app_;
};

struct UsageError {
  std::string message;
  std::vector<std::string> unparsed;
  bool caused_by_unparsed = false;
};

class Parser {
 public:
  // Without a program name the help shows argv[0].
  explicit Parser(const std::string& description, const std::string& program = {});
  Parser(const Parser&) = delete;
  Parser& operator=(const Parser&) = delete;
  ~Parser();

  [[nodiscard]] Command root() const { return Command(app_.get()); }
  void version(const std::string& text,
               const std::string& description = "Display program version information and exit");
  void format_errors(std::function<std::string(const UsageError&)> format);

  // Returns nothing if the program should run. Otherwise returns the exit status: 0 after printing the help or the
  // version, nonzero after printing a usage error.
  [[nodiscard]] std::optional<int> parse(int argc, const char* const* argv);

 private:
  std::unique_ptr<CLI::App> app_;
};

}  // namespace hapair::arguments
