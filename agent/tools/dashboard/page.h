// The page's files, which the build puts into the program (agent/tools/dashboard/page).
#pragma once

#include <string_view>

namespace hapair::dashboard {

std::string_view page_html();
std::string_view page_css();
std::string_view page_js();

}  // namespace hapair::dashboard
