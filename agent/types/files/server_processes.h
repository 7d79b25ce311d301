// The other processes in this process's namespaces.
#pragma once

#include <sys/types.h>
#include <map>
#include <set>
#include <string>

namespace hapair::files {

// By name, those in the network namespace. The kernel's threads are not among them.
std::multimap<std::string, pid_t> server_processes();
// These kill the processes and wait for their end. They return false if one remains.
bool end_processes(const std::set<std::string>& names);
// `program` is a part of the path of their executable.
bool end_processes_with_these_mounts(const std::string& program = "");

}  // namespace hapair::files
