// Adds and removes the entries of a ShareList in the text of a configuration file. Pure.
#pragma once

#include <expected>
#include <string>
#include <vector>
#include "agent/tools/cli/apply/config_text.h"
#include "agent/types/setup/share_list.h"

namespace hapair::cli {

// The parameter may be missing, a string, or a list of strings. Each string may hold several entries.
class ShareEdit {
 public:
  // `parameters` is the path of the resource's parameters. The references outlive this.
  ShareEdit(ConfigText& file, TextPath parameters, const ShareList& list);

  [[nodiscard]] std::vector<std::string> entries() const;
  // The entries in an operator's value.
  [[nodiscard]] std::vector<std::string> split(const std::string& text) const;
  // True if it admits every host.
  [[nodiscard]] bool is_open() const;
  // Does nothing if the entry exists. It replaces the word for "every host" or "no host".
  std::expected<void, std::string> add(const std::string& value);
  // `value` is a whole entry or its name. Returns false if there is none.
  bool remove(const std::string& value);

 private:
  [[nodiscard]] std::vector<TextPath> strings() const;
  [[nodiscard]] std::string text_at(const TextPath& path) const;
  void append(const std::string& entry);
  bool erase(const std::string& value);

  ConfigText& file_;
  TextPath path_;
  const ShareList& list_;
};

}  // namespace hapair::cli
