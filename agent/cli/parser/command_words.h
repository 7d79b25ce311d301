// What is said of the commands: help, completion and manual are all made of it. Pure.
#pragma once

#include <string>
#include <vector>

namespace hapair::cli {

struct Ending {
  int status = 0;
  std::string when;
};

// What stands for a value in the help also says what completes it: POOL a pool that the agent knows, PARTNER the other
// node, FILE and DEVICE a path, words with | between them one of these. For any other nothing is offered.
struct OptionWords {
  std::vector<std::string> names;  // "-f", "--follow"; of an argument, one without dashes
  std::string value;               // what stands for it; empty: it takes none
  std::string usual;               // what it is where it is not given; may be empty
  std::string what;
  bool required = false;
  bool many = false;
};

struct CommandWords {
  std::string name;  // with those above it: "mailbox init"; of hapair itself: empty
  std::string what;
  std::string notes;    // a paragraph; may be empty
  std::string example;  // one command line
  std::vector<Ending> endings;
  std::vector<OptionWords> options;
  std::vector<OptionWords> arguments;
  std::vector<CommandWords> commands;  // below it
};

// "0 done", one a line, each behind `indent`.
std::string endings_text(const std::vector<Ending>& endings, const std::string& indent);

// What bash and zsh read (share/bash-completion/completions/hapair, share/zsh/site-functions/_hapair).
std::string bash_completion(const CommandWords& hapair);
std::string zsh_completion(const CommandWords& hapair);
// hapair(1), for man.
std::string manual_page(const CommandWords& hapair, const std::string& version);

}  // namespace hapair::cli
