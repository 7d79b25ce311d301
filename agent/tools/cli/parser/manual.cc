#include <fmt/core.h>

#include <algorithm>

#include "agent/tools/cli/parser/command_description.h"

#include "ccm/base/join.h"

namespace hapair::cli {
namespace {

// Escapes text for troff.
std::string plain(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c == '\\') {
      out += "\\e";
    } else if (c == '-') {
      out += "\\-";
    } else if (c == '\'') {
      out += "\\(aq";
    } else if (c == '`') {
      out += "\\(ga";
    } else if (c == ',') {
      out += ",\\:";  // allow a line break here, even within a word
    } else {
      out += c;
    }
  }
  return out.starts_with('.') ? "\\&" + out : out;
}

std::string bold(std::string_view text) { return "\\fB" + plain(text) + "\\fR"; }
std::string italic(std::string_view text) { return "\\fI" + plain(text) + "\\fR"; }

std::string in_brackets(const std::string& text, bool required) { return required ? text : "[" + text + "]"; }

// The first long name.
const std::string& long_name(const OptionDescription& option) {
  const auto it = std::ranges::find_if(option.names, [](const std::string& name) { return name.starts_with("--"); });
  return it == option.names.end() ? option.names.front() : *it;
}

bool of_every_command(const OptionDescription& option) {
  return long_name(option) == "--help" || long_name(option) == "--json";
}

// "hapair takeover [pools...] [--force]"
std::string synopsis(const CommandDescription& command) {
  std::string out = bold(command.name.empty() ? "hapair" : "hapair " + command.name);
  for (const OptionDescription& argument : command.arguments) {
    out += " " + in_brackets(italic(argument.names.front()) + (argument.many ? "..." : ""), argument.required);
  }
  for (const OptionDescription& option : command.options) {
    if (of_every_command(option) || long_name(option) == "--version") continue;
    out += " " + in_brackets(bold(long_name(option)) + (option.value.empty() ? "" : " " + italic(option.value)),
                             option.required);
  }
  return out;
}

std::string paragraphs(const std::vector<OptionDescription>& options) {
  std::string out;
  for (const OptionDescription& option : options) {
    std::string names;
    const bool argument = !option.names.front().starts_with('-');
    for (const std::string& name : option.names) {
      append_item(names, (argument ? italic(name) : bold(name)));
    }
    if (!argument && !option.value.empty()) names += " " + italic(option.value);
    out += ".TP\n" + names + "\n" + plain(option.what);
    if (!option.usual.empty()) out += " (default: " + plain(option.usual) + ")";
    out += "\n";
  }
  return out;
}

std::string endings(const CommandDescription& command) {
  std::string out;
  for (const Ending& ending : command.endings) {
    append_item(out, fmt::format("{} {}", ending.status, plain(ending.when)));
  }
  return out;
}

void add_command(CommandDescription command, const std::string& usual_endings, std::string& out) {
  std::erase_if(command.options, of_every_command);
  if (command.commands.empty()) {
    out += ".SS " + plain(command.name) + "\n" + synopsis(command) + "\n.PP\n" + plain(command.what) + "\n";
    out += paragraphs(command.arguments) + paragraphs(command.options);
    if (!command.notes.empty()) out += ".PP\n" + plain(command.notes) + "\n";
    out += ".PP\nExample: " + bold(command.example) + "\n";
    if (endings(command) != usual_endings) out += ".PP\nExit status: " + endings(command) + "\n";
    return;
  }
  for (const CommandDescription& each : command.commands) add_command(each, usual_endings, out);
}

}  // namespace

std::string endings_text(const std::vector<Ending>& endings, const std::string& indent) {
  std::string out;
  for (const Ending& ending : endings) {
    append_item(out, fmt::format("{}{:<3} {}", indent, ending.status, ending.when), "\n");
  }
  return out;
}

std::string manual_page(const CommandDescription& hapair, const std::string& version) {
  std::string out = fmt::format(
      ".\\\" Generated from hapair's command definitions.\n"
      ".TH HAPAIR 1 \"\" \"hapair {}\" \"hapair\"\n"
      ".nh\n"
      ".ad l\n"
      ".SH NAME\n"
      "hapair \\- monitor and control a storage failover pair\n"
      ".SH SYNOPSIS\n"
      "{} {}\n"
      ".SH DESCRIPTION\n"
      "hapair provides failover between two storage servers. This command talks to the daemon, hapaird, on the local\n"
      "node. Root and the group hapair may run every command. The group hapair\\-view has read\\-only access.\n"
      ".SH OPTIONS\n"
      "{}",
      plain(version), synopsis(hapair), italic("COMMAND"), paragraphs(hapair.options));
  out += ".TP\n" + bold("--json") + "\nprint JSON; give it after any command except top and metrics\n";
  out += ".SH COMMANDS\n";
  for (const CommandDescription& command : hapair.commands) add_command(command, endings(hapair), out);
  out += ".SH EXIT STATUS\nUnless a command lists its own:\n";
  for (const Ending& ending : hapair.endings) {
    out += fmt::format(".TP\n{}\n{}\n", bold(std::to_string(ending.status)), plain(ending.when));
  }
  out +=
      ".SH ENVIRONMENT\n"
      ".TP\n"
      "\\fBHAPAIR_CONFIG\\fR\n"
      "the configuration file, if \\fB\\-\\-config\\fR is not given\n"
      ".TP\n"
      "\\fBNO_COLOR\\fR\n"
      "disables colors if set\n"
      ".TP\n"
      "\\fBTERM\\fR\n"
      "disables colors if set to \\fBdumb\\fR\n"
      ".SH FILES\n"
      ".TP\n"
      "\\fI/etc/hapair/hapair.json\\fR\n"
      "this node's configuration\n"
      ".TP\n"
      "\\fI/run/hapair/hapair.sock\\fR\n"
      "hapaird's control socket\n"
      ".TP\n"
      "\\fI/usr/share/hapair/schema\\fR\n"
      "JSON Schemas for the output of \\fB\\-\\-json\\fR\n"
      ".SH SEE ALSO\n"
      "\\fBhapaird\\fR(8), \\fBccmd\\fR(8)\n";
  return out;
}

}  // namespace hapair::cli
