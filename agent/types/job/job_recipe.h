// The backup jobs whose units and scripts come with hapair.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "agent/types/setup/plan_text.h"
#include "agent/types/setup/preparation.h"
#include "agent/types/setup/review.h"

namespace hapair::cli {

// `recipe` is the name of its program: "sanoid", "syncoid" or "restic".
std::string recipe_timer(std::string_view recipe, std::string_view pool);
void check_recipe(const agent::ResourceConfig& job, Review& review);
// Whether it is a server whose parameter previous_versions the administrator has not set.
bool could_show_snapshots(const agent::ResourceConfig& resource);
// The settings of the job's service, such as "Environment=...", one for each line. Empty for any other job.
std::vector<std::string> recipe_settings(const agent::PoolConfig& pool, const agent::ResourceConfig& job);
// Fails unless this node can reach the place that the job copies to. With `create`, a missing repository is created.
Checked try_destination(const agent::PoolConfig& pool, const agent::ResourceConfig& job, bool create);
// Adds the steps that remove what an interrupted run of a removed job's service has left.
void plan_recipe_end(const std::string& service, Steps& steps);

}  // namespace hapair::cli
