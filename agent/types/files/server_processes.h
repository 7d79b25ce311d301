// The other processes in this process's namespaces.
#pragma once

#include <sys/types.h>
#include <map>
#include <set>
#include <string>

namespace hapair::files {

// By name, those in the network namespace. The kernel's threads are not among them.
std::multimap<std::string, pid_t> server_processes();
// Both kill the processes and wait for their end. They return false if one remains.
bool end_processes(const std::set<std::string>& names);
bool end_processes_with_these_mounts();

}  // namespace hapair::files
