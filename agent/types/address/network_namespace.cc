#include "agent/types/address/network_namespace.h"

#include <fcntl.h>
#include <sched.h>

#include "ccm/base/check.h"

namespace hapair::agent {

Fd open_namespace(const std::string& name) { return Fd(::open(("/run/netns/" + name).c_str(), O_RDONLY | O_CLOEXEC)); }

NamespaceVisit::NamespaceVisit(const std::string& name) {
  if (name.empty()) return;
  home_ = Fd(::open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC));
  entered_ = home_.valid() && ::setns(open_namespace(name).get(), CLONE_NEWNET) == 0;
}

NamespaceVisit::~NamespaceVisit() {
  if (!entered_ || !home_.valid()) return;
  const bool returned = ::setns(home_.get(), CLONE_NEWNET) == 0;
  HAPAIR_CHECK(returned, "a thread returns to the namespace that it came from");
}

}  // namespace hapair::agent
