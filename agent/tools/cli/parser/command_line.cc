#include "agent/tools/cli/parser/command_line.h"

#include <algorithm>
#include <utility>

#include <cstdio>
#include <memory>
#include <tuple>
#include "ccm/base/escape.h"
#include "ccm/base/join.h"
#include "ccm/config/document.h"
#include "ccm/version/version.h"

namespace hapair::cli {
namespace {

constexpr const char* kDescription = "Monitor and control a storage failover pair.";

std::string footer_of(const Help& help) {
  return (help.notes.empty() ? "" : help.notes + "\n\n") + "Example:\n  " + help.example + "\n\nExit status:\n" +
         endings_text(help.endings, "  ");
}

// Suggests the option that is closest to an unexpected argument.
std::string likely_option(arguments::Command command, const std::vector<std::string>& rest) {
  std::vector<std::string> known;
  for (const arguments::OptionInfo& option : command.options()) {
    for (const std::string& name : option.names) {
      if (name.starts_with("--")) known.push_back(name);
    }
  }
  for (const std::string& word : rest) {
    if (!word.starts_with("--")) continue;
    const std::string nearest = ccm::nearest_word(word, known);
    if (!nearest.empty()) return "; did you mean " + nearest + "?";
  }
  return {};
}

// Rewords CLI11's "Could not convert: NAME = VALUE", and returns any other message unchanged.
std::string reword_conversion(arguments::Command command, const std::string& message) {
  for (const arguments::OptionInfo& option : command.options()) {
    for (const std::string& name : option.names) {
      const std::string start = "Could not convert: " + name + " = ";
      if (!message.starts_with(start)) continue;
      return "found \"" + message.substr(start.size()) + "\" for " + name + "; expected " +
             (option.type_name.empty() ? "no value" : option.type_name);
    }
  }
  return message;
}

// A one-line usage error, with a pointer to the help.
std::string usage_sentence(arguments::Command chosen, const arguments::UsageError& error) {
  std::string name;
  while (const auto below = chosen.chosen_subcommand()) {
    chosen = *below;
    name += chosen.name() + " ";
  }
  std::vector<std::string> known;
  for (const arguments::Command command : chosen.visible_subcommands()) known.push_back(command.name());
  const auto& rest = error.unparsed;
  std::string what = reword_conversion(chosen, error.message);
  if (known.empty()) {
    // The command has no subcommands. Replace CLI11's message, which lists the extra arguments in reverse.
    if (error.caused_by_unparsed) what = "unexpected argument: " + joined(rest, " ") + likely_option(chosen, rest);
  } else if (!rest.empty() && !rest.front().starts_with('-')) {
    const std::string nearest = ccm::nearest_word(rest.front(), known);
    what = "unknown command \"" + name + rest.front() + "\"";
    if (!nearest.empty()) what += "; did you mean \"" + name + nearest + "\"?";
  } else if (!rest.empty()) {
    what = "unknown option \"" + rest.front() + "\" before the command";
  } else {
    what = name.empty() ? "a command is required; try hapair status"
                        : "a command is required; choose one of: " + name + joined(known, ", " + name);
  }
  return "hapair: " + escaped(what) + "\nSee: hapair " + name + "--help\n";
}

}  // namespace

std::vector<Ending> usual_endings() {
  return {{0, "success"},
          {1, "refused or failed"},
          {2, "usage error"},
          {3, "hapaird is not running on this node"},
          {78, "configuration error"}};
}

CommandLine::CommandLine() : parser_(kDescription, "hapair") {
  arguments::Command app = parser_.root();
  Help help{.what = kDescription, .example = "hapair status"};
  app.footer(footer_of(help));
  help_[app] = std::move(help);
  app.add_option("--config", common_.config, "this node's configuration file")
      .type_name("FILE")
      .from_environment("HAPAIR_CONFIG")
      .show_default();
  app.add_option("--socket", common_.socket, "hapaird's control socket (default: from the configuration)")
      .type_name("FILE");
  parser_.version(version_line("hapair"), "print the version");
  app.require_subcommand();
  parser_.format_errors([app](const arguments::UsageError& error) { return usage_sentence(app, error); });
  app.share_options();
}

arguments::Command CommandLine::add_below(arguments::Command above, const std::string& name, Help help) {
  arguments::Command command = above.add_subcommand(name, help.what);
  command.footer(footer_of(help));
  help_[command] = std::move(help);
  return command;
}

arguments::Command CommandLine::add(const std::string& name, Help help, std::function<Exit()> run,
                                    std::optional<arguments::Command> above) {
  const bool json = help.json;
  arguments::Command command = add_below(above.value_or(parser_.root()), name, std::move(help));
  if (json) command.add_flag("--json", common_.json, "print JSON");
  command.on_chosen([this, run = std::move(run)] { chosen_ = run; });
  return command;
}

arguments::Command CommandLine::add_group(const std::string& name, Help help) {
  arguments::Command group = add_below(parser_.root(), name, std::move(help));
  group.require_subcommand();
  return group;
}

void CommandLine::set_heading(const std::string& heading, const std::vector<std::string>& commands) {
  for (arguments::Command command : parser_.root().visible_subcommands()) {
    if (std::ranges::count(commands, command.name()) > 0) command.set_heading(heading);
  }
}

void CommandLine::add_help() {
  const auto words = std::make_shared<std::vector<std::string>>();
  const auto show = [this, words] {
    const std::vector<std::string> asked = std::move(*words);  // the parser clears its variables
    std::vector<const char*> argv{"hapair"};
    arguments::Command command = parser_.root();
    bool known = true;
    for (const std::string& word : asked) {
      argv.push_back(word.c_str());
      const std::vector<arguments::Command> below = command.visible_subcommands();
      const auto found = std::ranges::find(below, word, &arguments::Command::name);
      known = found != below.end();
      if (!known) break;
      command = *found;
    }
    if (!known) {
      std::fprintf(stderr, "hapair: unknown command \"%s\"\nSee: hapair help\n", escaped(joined(asked, " ")).c_str());
      return Exit::usage;
    }
    argv.push_back("--help");
    std::ignore = parser_.parse(static_cast<int>(argv.size()), argv.data());
    return Exit::ok;
  };
  add("help",
      {.what = "list the commands, or explain one",
       .example = "hapair help pool move",
       .endings = {{0, "success"}, {2, "usage error"}},
       .json = false},
      show)
      .add_option("command", *words, "the command (default: list all)")
      .type_name("COMMAND");
}

arguments::Command CommandLine::add_hidden(const std::string& name, std::function<Exit()> run) {
  arguments::Command command = parser_.root().add_subcommand(name);
  command.hide();
  command.on_chosen([this, run = std::move(run)] { chosen_ = run; });
  return command;
}

CommandDescription CommandLine::words_of(arguments::Command app, const std::string& name) const {
  const Help& help = help_.at(app);
  CommandDescription words{.name = name,
                           .what = help.what,
                           .notes = help.notes,
                           .example = help.example,
                           .endings = help.endings,
                           .options = {},
                           .arguments = {},
                           .commands = {}};
  for (const arguments::OptionInfo& option : app.options()) {
    auto& list = option.positional ? words.arguments : words.options;
    list.push_back({.names = option.names,
                    .value = option.type_name,
                    .usual = option.default_value,
                    .what = option.description,
                    .required = option.required,
                    .many = option.repeatable});
  }
  for (const arguments::Command below : app.visible_subcommands()) {
    words.commands.push_back(words_of(below, name.empty() ? below.name() : name + " " + below.name()));
  }
  return words;
}

int CommandLine::run(int argc, char** argv) {
  if (const auto status = parser_.parse(argc, argv)) return *status == 0 ? 0 : static_cast<int>(Exit::usage);
  return static_cast<int>(chosen_());
}

}  // namespace hapair::cli
