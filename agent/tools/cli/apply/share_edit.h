// Adds and removes the entries of a ShareList in the text of a configuration file. Pure.
#pragma once

#include <expected>
#include <functional>
#include <string>
#include <vector>
#include "agent/tools/cli/apply/config_text.h"
#include "agent/types/setup/share_list.h"

namespace hapair::cli {

// The parameter may be missing, a string, or a list of strings. Each string may hold several entries. The file is read
// once, and changed only by save().
class ShareEdit {
 public:
  // `parameters` is the path of the resource's parameters. The references outlive this.
  ShareEdit(ConfigText& file, TextPath parameters, const ShareList& list);

  // As the operator has given them, but with the numbers and identities of disks.
  [[nodiscard]] std::vector<std::string> entries() const;
  // The entries in an operator's value.
  [[nodiscard]] std::vector<std::string> split(const std::string& text) const;
  // True if it admits every host.
  [[nodiscard]] bool is_open() const;
  // Does nothing if the entry exists. It replaces the word for "every host" or "no host". With `replace`, it also
  // replaces the entries of that name which were there before.
  std::expected<void, std::string> add(const std::string& value, bool replace = false);
  // `value` is a whole entry or its name. Returns false if there is none.
  bool remove(const std::string& value);
  void save();

 private:
  struct Part {
    std::string text;
    std::string name;  // empty for a comment
    bool is_new = false;
    bool removed = false;
  };
  // One string of the file.
  struct Item {
    std::vector<Part> parts;
    bool changed = false;
  };

  [[nodiscard]] std::string as_given(const std::string& entry) const;
  [[nodiscard]] std::vector<const Part*> live_parts() const;
  // Returns the entries that it has removed.
  std::vector<std::string> erase_if(const std::function<bool(const Part&)>& matches);
  void append(const std::string& text);
  void keep_highest_number(const std::vector<std::string>& removed);

  ConfigText& file_;
  TextPath path_;
  const ShareList& list_;
  bool is_list_ = false;
  std::vector<Item> items_;  // those of the file, and then one for each new entry
  std::size_t stored_ = 0;   // how many are in the file
};

}  // namespace hapair::cli
