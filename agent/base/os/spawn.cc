#include "agent/base/os/spawn.h"

#include <fcntl.h>
#include <sched.h>
#include <spawn.h>
#include <sys/resource.h>
#include <unistd.h>

#include <csignal>

namespace hapair::agent {
namespace {

std::vector<char*> pointers_to(const std::vector<std::string>& strings) {
  std::vector<char*> pointers;
  pointers.reserve(strings.size() + 1);
  for (const std::string& string : strings) pointers.push_back(const_cast<char*>(string.c_str()));
  pointers.push_back(nullptr);
  return pointers;
}

void redirect(posix_spawn_file_actions_t* files, int from, int to) {
  if (from >= 0) {
    posix_spawn_file_actions_adddup2(files, from, to);
  } else {
    posix_spawn_file_actions_addopen(files, to, "/dev/null", to == STDIN_FILENO ? O_RDONLY : O_WRONLY, 0);
  }
}

void isolate(posix_spawn_file_actions_t* files, posix_spawnattr_t* attributes) {
  posix_spawn_file_actions_addclosefrom_np(files, STDERR_FILENO + 1);
  sigset_t none;
  sigemptyset(&none);
  posix_spawnattr_setsigmask(attributes, &none);
  sigset_t all;
  sigfillset(&all);
  sigdelset(&all, SIGKILL);
  sigdelset(&all, SIGSTOP);
  posix_spawnattr_setsigdefault(attributes, &all);
  const sched_param ordinary{};
  posix_spawnattr_setschedpolicy(attributes, SCHED_OTHER);
  posix_spawnattr_setschedparam(attributes, &ordinary);
  posix_spawnattr_setflags(
      attributes, POSIX_SPAWN_SETSID | POSIX_SPAWN_SETSIGMASK | POSIX_SPAWN_SETSIGDEF | POSIX_SPAWN_SETSCHEDULER);
}

}  // namespace

std::expected<pid_t, int> spawn(const SpawnSpec& spec) {
  const std::vector<char*> argv = pointers_to(spec.argv);
  const std::vector<char*> environment = spec.environment ? pointers_to(*spec.environment) : std::vector<char*>();
  posix_spawn_file_actions_t files;
  posix_spawnattr_t attributes;
  posix_spawn_file_actions_init(&files);
  posix_spawnattr_init(&attributes);
  redirect(&files, spec.in, STDIN_FILENO);
  redirect(&files, spec.out, STDOUT_FILENO);
  redirect(&files, spec.err, STDERR_FILENO);
  // Duplicating a descriptor onto itself clears its close-on-exec flag.
  if (spec.keep_open >= 0) redirect(&files, spec.keep_open, spec.keep_open);
  if (spec.isolated) isolate(&files, &attributes);
  pid_t pid = 0;
  const int error = (spec.search_path ? ::posix_spawnp : ::posix_spawn)(
      &pid, argv.front(), &files, &attributes, argv.data(), spec.environment ? environment.data() : environ);
  posix_spawn_file_actions_destroy(&files);
  posix_spawnattr_destroy(&attributes);
  if (error != 0) return std::unexpected(error);
  // Lower the child's priority only after its exec, because the caller is blocked until then.
  if (spec.isolated && !spec.keep_priority && ::getpriority(PRIO_PROCESS, 0) < 0)
    ::setpriority(PRIO_PGRP, static_cast<id_t>(pid), 0);
  return pid;
}

}  // namespace hapair::agent
