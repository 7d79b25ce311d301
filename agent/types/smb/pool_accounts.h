// Accounts that are kept on an SMB pool, so that they exist on whichever node serves it. Pure.
//
// The file has a line "NAME:ID" for each user, whose own group has the same ID, and "@NAME:ID:USER,..." for each group.
#pragma once

#include <expected>
#include <map>
#include <set>
#include <string>
#include <vector>

namespace hapair::files {

class PoolAccounts {
 public:
  static std::expected<PoolAccounts, std::string> parse(const std::string& text);
  [[nodiscard]] std::string text() const;

  // Creates the user and the groups that are missing. The user is then in exactly these groups.
  std::expected<void, std::string> add(const std::string& user, const std::vector<std::string>& groups);
  [[nodiscard]] bool empty() const { return users_.empty(); }
  void leave_groups(const std::string& user);
  [[nodiscard]] std::vector<std::string> groups_of(const std::string& user) const;
  [[nodiscard]] bool has_user(const std::string& name) const { return users_.contains(name); }
  [[nodiscard]] bool has_group(const std::string& name) const { return groups_.contains(name) || has_user(name); }

  // The node's file with the pool's lines, which replace those of the same name.
  [[nodiscard]] std::string passwd_with(const std::string& node_file) const;
  [[nodiscard]] std::string group_with(const std::string& node_file) const;

 private:
  struct Group {
    unsigned id = 0;
    std::set<std::string> members{};
  };
  [[nodiscard]] unsigned next_id() const;

  std::map<std::string, unsigned> users_;
  std::map<std::string, Group> groups_;
};

}  // namespace hapair::files
