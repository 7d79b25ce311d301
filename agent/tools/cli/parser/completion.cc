#include <fmt/core.h>

#include <algorithm>

#include "agent/tools/cli/parser/command_description.h"

#include "ccm/base/join.h"

namespace hapair::cli {
namespace {

// Quotes the text for both bash and zsh.
std::string in_quotes(std::string_view text) {
  std::string out = "'";
  for (const char c : text) out += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return out + "'";
}

std::string last_word(const std::string& name) { return name.substr(name.rfind(' ') + 1); }

// ---- bash ---------------------------------------------------------------------------------------------------------

// Lists each option with its value's placeholder: "--json --last:NUMBER".
std::string bash_options(const std::vector<OptionDescription>& options) {
  std::string out;
  for (const OptionDescription& option : options) {
    for (const std::string& name : option.names) {
      append_item(out, name + (option.value.empty() ? "" : ":" + option.value), " ");
    }
  }
  return out;
}

void add_bash_cases(const CommandDescription& command, std::string& out) {
  std::string below;
  for (const CommandDescription& each : command.commands) append_item(below, last_word(each.name), " ");
  std::string arguments;
  for (const OptionDescription& argument : command.arguments) {
    append_item(arguments, argument.value + (argument.many ? "..." : ""), " ");
  }
  out += fmt::format("    {})\n      commands={} options={} arguments={}\n      ;;\n", in_quotes(command.name),
                     in_quotes(below), in_quotes(bash_options(command.options)), in_quotes(arguments));
  for (const CommandDescription& each : command.commands) add_bash_cases(each, out);
}

constexpr const char* kBashHead =
    R"(# Completes hapair's commands in bash. Generated from hapair's command definitions.

# What may stand behind a command: sets commands, options and arguments of the caller.
_hapair_command() {
  case $1 in
)";

constexpr const char* kBashRest = R"(  esac
}

# _hapair_value KIND: what a value may be, into COMPREPLY.
_hapair_value() {
  local words
  case $1 in
    FILE | DEVICE)
      compopt -o filenames 2>/dev/null
      mapfile -t COMPREPLY < <(compgen -f -- "$current")
      return
      ;;
    POOL | PARTNER) words=$("${COMP_WORDS[0]}" "${place[@]}" complete "$1" 2>/dev/null) ;;
    *'|'*) words=${1//|/ } ;;
    *) return ;;
  esac
  mapfile -t COMPREPLY < <(compgen -W "$words" -- "$current")
}

_hapair() {
  local current=${COMP_WORDS[COMP_CWORD]} command='' commands options arguments word option pending='' i
  local -a place=() known=() given=()
  COMPREPLY=()
  _hapair_command ''
  local everywhere=$options
  for ((i = 1; i < COMP_CWORD; i++)); do
    word=${COMP_WORDS[i]}
    if [[ $word == = ]]; then
      continue
    elif [[ -n $pending ]]; then
      [[ ${COMP_WORDS[i - 1]} == = ]] && option=${COMP_WORDS[i - 2]} || option=${COMP_WORDS[i - 1]}
      [[ $option == --config || $option == --socket ]] && place+=("$option" "$word")
      pending=''
    elif [[ $word == -* ]]; then
      for option in $options $everywhere; do
        [[ $option == "$word":* ]] && pending=${option#*:}
      done
    elif [[ " $commands " == *" $word "* ]]; then
      command+=${command:+ }$word
      _hapair_command "$command"
    else
      given+=("$word")
    fi
  done
  [[ $current == = ]] && current=''
  if [[ -n $pending ]]; then
    _hapair_value "$pending"
  elif [[ $current == -* ]]; then
    for option in $options; do known+=("${option%%:*}"); done
    mapfile -t COMPREPLY < <(compgen -W "${known[*]}" -- "$current")
  elif [[ -n $commands ]]; then
    mapfile -t COMPREPLY < <(compgen -W "$commands" -- "$current")
  else
    read -ra known <<<"$arguments"
    # The last one goes on where it may be given many times.
    i=${#given[@]}
    ((${#known[@]} > 0 && i >= ${#known[@]})) && [[ ${known[-1]} == *... ]] && i=$((${#known[@]} - 1))
    word=${known[i]:-}
    [[ -n $word ]] && _hapair_value "${word%...}"
  fi
}
complete -F _hapair hapair
)";

// ---- zsh ----------------------------------------------------------------------------------------------------------

// Escapes text for the brackets and colons of _arguments.
std::string zsh_escaped(std::string_view text) {
  std::string out;
  for (const char c : text) {
    if (c == '[' || c == ']' || c == ':' || c == '\\') out += '\\';
    out += c;
  }
  return out;
}

std::string zsh_action(const std::string& value) {
  if (value == "FILE" || value == "DEVICE") return "_files";
  if (value == "POOL" || value == "PARTNER") return "_hapair_names " + value;
  if (value.find('|') == std::string::npos) return " ";
  std::string words = value;
  std::ranges::replace(words, '|', ' ');
  return "(" + words + ")";
}

std::string zsh_function(const std::string& name) {
  std::string out = "_hapair";
  for (const char c : name.empty() ? name : " " + name) out += c == ' ' || c == '-' ? '_' : c;
  return out;
}

void add_zsh_functions(const CommandDescription& command, std::string& out) {
  for (const CommandDescription& each : command.commands) add_zsh_functions(each, out);
  std::string specs;
  for (const OptionDescription& option : command.options) {
    for (const std::string& name : option.names) {
      std::string spec = name + "[" + zsh_escaped(option.what) + "]";
      if (!option.value.empty()) spec += ":" + zsh_escaped(option.value) + ":" + zsh_action(option.value);
      specs += " \\\n    " + in_quotes(spec);
    }
  }
  for (const OptionDescription& argument : command.arguments) {
    specs += " \\\n    " + in_quotes((argument.many ? "*:" : (argument.required ? ":" : "::")) +
                                     zsh_escaped(argument.names.front()) + ":" + zsh_action(argument.value));
  }
  out += "\n" + zsh_function(command.name) + "() {\n";
  if (command.commands.empty()) {
    out += "  _arguments" + specs + "\n}\n";
    return;
  }
  out += "  local state line\n";
  if (command.name.empty()) out += "  local hapair=$words[1]\n";
  out += "  _arguments -C" + specs + " \\\n    '1: :->command' '*:: :->rest'\n";
  out += "  case $state in\n    command)\n      local -a commands=(\n";
  for (const CommandDescription& each : command.commands) {
    std::string described = last_word(each.name) + ":" + each.what;
    out += "        " + in_quotes(described) + "\n";
  }
  out += "      )\n      _describe command commands\n      ;;\n    rest)\n      case $words[1] in\n";
  for (const CommandDescription& each : command.commands) {
    out += fmt::format("        {}) {} ;;\n", last_word(each.name), zsh_function(each.name));
  }
  out += "      esac\n      ;;\n  esac\n}\n";
}

}  // namespace

std::string bash_completion(const CommandDescription& hapair) {
  std::string out = kBashHead;
  add_bash_cases(hapair, out);
  return out + kBashRest;
}

std::string zsh_completion(const CommandDescription& hapair) {
  std::string out =
      "#compdef hapair\n"
      "# Completes hapair's commands in zsh. Generated from hapair's command definitions.\n\n"
      "# Pool and partner names from the running hapaird, if any.\n"
      "_hapair_names() {\n"
      "  local -a names=(${(f)\"$($hapair complete $1 2>/dev/null)\"})\n"
      "  compadd -a names\n"
      "}\n";
  add_zsh_functions(hapair, out);
  return out + "\n_hapair \"$@\"\n";
}

}  // namespace hapair::cli
