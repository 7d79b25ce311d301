// Prints a command's result as text or JSON on standard output, and errors also on standard error.
#pragma once

#include <string>

#include "agent/tools/client/contact.h"
#include "agent/tools/render/json.h"
#include "agent/tools/render/text.h"

namespace hapair::cli {

// Uses the terminal's width, and color if it is supported and NO_COLOR is not set. Plain without a terminal.
Style style_of_terminal();

// These escape control characters.
void print(const std::string& text);
void print_error(const std::string& line);
void print_json(const Json& json);
// Returns the exit status of the failure.
Exit complain(const Common& common, const Failure& failure);

}  // namespace hapair::cli
