// Moves the calling thread into a network namespace that `ip netns` knows, until the end of the scope.
#pragma once

#include <string>

#include "ccm/base/fd.h"

namespace hapair::agent {

// Returns an invalid descriptor if the namespace does not exist.
Fd open_namespace(const std::string& name);

class NamespaceVisit {
 public:
  // An empty name stands for the node's own namespace.
  explicit NamespaceVisit(const std::string& name);
  NamespaceVisit(const NamespaceVisit&) = delete;
  NamespaceVisit& operator=(const NamespaceVisit&) = delete;
  ~NamespaceVisit();

  [[nodiscard]] bool entered() const { return entered_; }

 private:
  Fd home_;
  bool entered_ = true;
};

}  // namespace hapair::agent
