#include "ccm/arguments/arguments.h"

#include <CLI/CLI.hpp>
#include <utility>

namespace hapair::arguments {
namespace {

OptionInfo info_of(const CLI::Option& option) {
  OptionInfo info{.names = {},
                  .type_name = {},
                  .default_value = option.get_default_str(),
                  .description = option.get_description(),
                  .positional = option.get_positional(),
                  .required = option.get_required(),
                  .repeatable = option.get_expected_max() >= CLI::detail::expected_max_vector_size};
  if (info.positional) {
    info.names.push_back(option.get_name(true, false));
  } else {
    for (const std::string& name : option.get_snames()) info.names.push_back("-" + name);
    for (const std::string& name : option.get_lnames()) info.names.push_back("--" + name);
  }
  // CLI11 appends a colon and a description of the option's checks.
  if (option.get_type_size() != 0) info.type_name = option.get_type_name().substr(0, option.get_type_name().find(':'));
  return info;
}

}  // namespace

Option Option::type_name(const std::string& name) { return Option(option_->type_name(name)); }
Option Option::required() { return Option(option_->required()); }
Option Option::show_default() { return Option(option_->capture_default_str()); }
Option Option::from_environment(const std::string& variable) { return Option(option_->envname(variable)); }
Option Option::range(int min, int max) { return Option(option_->check(CLI::Range(min, max))); }
Option Option::range(std::uint64_t min, std::uint64_t max) { return Option(option_->check(CLI::Range(min, max))); }
Option Option::one_of(const std::vector<std::string>& values) { return Option(option_->check(CLI::IsMember(values))); }

Option Option::check(std::function<std::string(const std::string&)> problem_with) {
  return Option(option_->check(std::move(problem_with)));
}

bool Option::given() const { return !option_->empty(); }

Option Command::bind(const std::string& names, Destination destination, const std::string& description) {
  return Option(std::visit([&](auto* value) { return app_->add_option(names, *value, description); }, destination));
}

void Command::add_flag(const std::string& names, bool& value, const std::string& description) {
  app_->add_flag(names, value, description);
}

Command Command::add_subcommand(const std::string& name, const std::string& description) {
  return Command(app_->add_subcommand(name, description));
}

void Command::require_subcommand() { app_->require_subcommand(1); }
void Command::share_options() { app_->fallthrough(); }
void Command::hide() { app_->group(""); }

void Command::set_heading(const std::string& heading) { app_->group(heading); }
void Command::footer(const std::string& text) { app_->footer(text); }
void Command::on_chosen(std::function<void()> callback) { app_->callback(std::move(callback)); }
bool Command::chosen() const { return app_->parsed(); }
std::string Command::name() const { return app_->get_name(); }

std::vector<OptionInfo> Command::options() const {
  std::vector<OptionInfo> all;
  for (const CLI::Option* option : app_->get_options()) all.push_back(info_of(*option));
  return all;
}

std::vector<Command> Command::visible_subcommands() const {
  std::vector<Command> visible;
  for (CLI::App* app : app_->get_subcommands([](CLI::App* each) { return !each->get_group().empty(); })) {
    visible.emplace_back(app);
  }
  return visible;
}

std::optional<Command> Command::chosen_subcommand() const {
  const std::vector<CLI::App*> parsed = app_->get_subcommands();
  if (parsed.empty()) return std::nullopt;
  return Command(parsed.front());
}

Parser::Parser(const std::string& description, const std::string& program)
    : app_(std::make_unique<CLI::App>(description, program)) {}

Parser::~Parser() = default;

void Parser::version(const std::string& text, const std::string& description) {
  app_->set_version_flag("--version", text, description);
}

void Parser::format_errors(std::function<std::string(const UsageError&)> format) {
  app_->failure_message([format = std::move(format)](const CLI::App* app, const CLI::Error& error) {
    return format({.message = error.what(),
                   .unparsed = app->remaining(true),
                   .caused_by_unparsed = dynamic_cast<const CLI::ExtrasError*>(&error) != nullptr});
  });
}

std::optional<int> Parser::parse(int argc, const char* const* argv) {
  try {
    app_->parse(argc, argv);
  } catch (const CLI::ParseError& error) {
    return app_->exit(error);
  }
  return std::nullopt;
}

}  // namespace hapair::arguments
