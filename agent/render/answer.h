// How every command answers: text or JSON on standard output, what is wrong on standard error too.
#pragma once

#include <string>

#include "agent/client/contact.h"
#include "agent/render/json.h"
#include "agent/render/text.h"

namespace hapair::cli {

// As wide as the terminal; coloured where it can show that and NO_COLOR does not forbid it. Plain where there is none.
Style style_of_terminal();

// These escape control characters.
void print(const std::string& text);
void print_error(const std::string& line);
void print_json(const Json& json);
// Returns the exit status of the failure.
Exit complain(const Common& common, const Failure& failure);

}  // namespace hapair::cli
