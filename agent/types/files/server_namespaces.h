// The network, mount and UTS namespaces of a pool's file server. Mounts on the node keep them alive between actions.
#pragma once

#include <array>
#include <string>
#include "agent/types/files/changes.h"

namespace hapair::files {

class ServerNamespaces {
 public:
  // Call on the node. `kind` is "nfs" or "smb".
  ServerNamespaces(const std::string& kind, const std::string& name);

  [[nodiscard]] bool exist() const;
  // The resource that has created them. Empty if that is not known.
  [[nodiscard]] std::string owner() const;
  void create(const std::string& owner, Changes& changes) const;
  void enter(Changes& changes) const;
  // Returns to the node's.
  void leave(Changes& changes) const;
  // The empty network namespace stays. lockd can keep a pointer to it, and Linux 6.1 crashes if it was deleted.
  void remove() const;

  [[nodiscard]] const Fd& node_network() const { return node_[0]; }
  [[nodiscard]] const Fd& node_mounts() const { return node_[2]; }
  // The node's file in which the server lists the node accounts that it needs. Empty if it needs none.
  [[nodiscard]] std::string accounts_file() const { return handle_ + ".accounts"; }

 private:
  using Set = std::array<Fd, 3>;  // network, UTS and mounts
  static Set open_set(const std::string& network, const std::string& prefix);
  static void enter_set(const Set& set, Changes& changes);
  [[nodiscard]] std::string create_handles() const;  // returns the problem

  std::string name_;
  std::string folder_;
  std::string handle_;
  Set node_;
};

}  // namespace hapair::files
