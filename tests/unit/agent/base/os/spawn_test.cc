#include "agent/base/os/spawn.h"

#include <gtest/gtest.h>
#include <sys/mman.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cstdlib>

#include "ccm/base/fd.h"

namespace hapair::agent {
namespace {

std::string output_of(const std::string& script, SpawnSpec spec = {}) {
  const Fd out(::memfd_create("out", MFD_CLOEXEC));
  spec.argv = {"/bin/sh", "-c", script};
  spec.out = out.get();
  const auto pid = spawn(spec);
  if (!pid) return "not started";
  ::waitpid(*pid, nullptr, 0);
  std::array<char, 256> bytes{};
  return {bytes.data(), static_cast<std::size_t>(::pread(out.get(), bytes.data(), bytes.size(), 0))};
}

TEST(Spawn, ReportsAMissingProgram) { EXPECT_EQ(spawn({.argv = {"/absent/program"}}).error(), ENOENT); }

TEST(Spawn, ConnectsUnusedDescriptorsToDevNull) {
  EXPECT_EQ(output_of("/bin/readlink /proc/$$/fd/0 /proc/$$/fd/2"), "/dev/null\n/dev/null\n");
}

TEST(Spawn, InheritsTheEnvironmentUnlessOneIsGiven) {
  ::setenv("HAPAIR_SPAWN_TEST", "inherited", 1);
  EXPECT_EQ(output_of("echo $HAPAIR_SPAWN_TEST"), "inherited\n");
  EXPECT_EQ(output_of("echo $HAPAIR_SPAWN_TEST$OTHER", {.argv = {}, .environment = {{"OTHER=given"}}}), "given\n");
  ::unsetenv("HAPAIR_SPAWN_TEST");
}

TEST(Spawn, KeepsOneMoreDescriptorOpenOnRequest) {
  const Fd lock(::memfd_create("lock", MFD_CLOEXEC));
  const std::string script = "/bin/readlink /proc/$$/fd/" + std::to_string(lock.get());
  EXPECT_EQ(output_of(script), "");
  EXPECT_EQ(output_of(script, {.argv = {}, .keep_open = lock.get()}), "/memfd:lock (deleted)\n");
}

TEST(Spawn, GivesOnlyAnIsolatedProgramItsOwnSession) {
  const std::string script = "read -r pid _ _ _ _ session _ < /proc/$$/stat; echo $((pid == session))";
  EXPECT_EQ(output_of(script), "0\n");
  EXPECT_EQ(output_of(script, {.argv = {}, .isolated = true}), "1\n");
}

}  // namespace
}  // namespace hapair::agent
