#include "agent/daemon/resources/agent_parameters.h"

#include <algorithm>
#include <pugixml.hpp>

#include "ccm/config/document.h"

namespace hapair::agent {
namespace {

// The OCF shell library reads these for every agent.
bool is_generic(const std::string& name) {
  return name == "trace_ra" || name == "trace_file" || name == "trace_dir" || name == "OCF_CHECK_LEVEL";
}

}  // namespace

std::optional<AgentParameters> parse_parameters(const std::string& metadata) {
  pugi::xml_document document;
  if (!document.load_buffer(metadata.data(), metadata.size())) return std::nullopt;
  const pugi::xml_node root = document.child("resource-agent");
  if (!root.child("parameters")) return std::nullopt;
  AgentParameters agent;
  for (const pugi::xml_node& parameter : root.child("parameters").children("parameter")) {
    agent.known.emplace_back(parameter.attribute("name").value());
    const bool has_default = *parameter.child("content").attribute("default").value() != '\0';
    if (parameter.attribute("required").as_bool() && !has_default) agent.required.push_back(agent.known.back());
  }
  agent.promotable = !root.child("actions").find_child_by_attribute("action", "name", "promote").empty();
  return agent;
}

std::vector<ParameterProblem> parameter_problems(const ResourceConfig& resource, const AgentParameters& agent) {
  std::vector<ParameterProblem> problems;
  std::vector<std::string> suggested;
  for (const auto& [name, value] : resource.parameters) {
    if (is_generic(name) || std::ranges::count(agent.known, name) > 0) continue;
    const std::string& nearest = suggested.emplace_back(ccm::nearest_word(name, agent.known));
    problems.push_back(
        {"parameters." + name, resource.type + " has no such parameter and ignores it; " +
                                   (nearest.empty() ? "remove it" : "did you mean \"" + nearest + "\"?")});
  }
  for (const std::string& name : agent.required) {
    if (resource.parameter(name).empty() && std::ranges::count(suggested, name) == 0)
      problems.push_back({"parameters", resource.type + " requires the parameter \"" + name + "\"; add it"});
  }
  return problems;
}

}  // namespace hapair::agent
