// A list of a service that `hapair share` edits, such as its exports or its clients.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>

namespace hapair::cli {

// The highest number that a disk of each target has had.
using UsedNumbers = std::map<std::string, std::uint32_t>;

struct ShareList {
  using TextFunction = std::function<std::string(const std::string&)>;

  std::string_view key;  // as in a planned pool
  std::string_view parameter;
  TextFunction name_of;         // the part of an entry that identifies it
  bool has_words = false;       // its entries are words; otherwise they are lines
  bool names_repeat = false;    // several entries may have one name
  bool open_if_empty = false;   // it admits every host if it is empty or "*"
  std::string_view no_entry{};  // the word that stands for an empty list
  TextFunction entry_for{};     // adds an identity to what the operator gives
  TextFunction as_given{};      // takes that away again, if `hapair share list` leaves it out
  // Set if each entry begins with a number. It turns the entry with the highest into a comment when that is removed.
  std::string_view removed_mark{};
};

// Hosts, each with optional options in parentheses.
ShareList client_list(std::string_view parameter, bool open_if_empty);

}  // namespace hapair::cli
