// Keeps one operator from shortening another's hold unawares. Pure.
#pragma once

#include <string>

#include "proto/control.pb.h"

namespace hapair::agent {

// Whether the request sets a hold with a time limit, and does not ask to replace a longer one.
bool may_shorten_hold(const control::v1::Request& request);
// Why such a request is refused. Empty if it shortens no hold.
std::string shorter_hold_refusal(const control::v1::Request& request, const control::v1::StatusReply& status);

}  // namespace hapair::agent
