// The drill probe for nfs://: a client that stays mounted and asks for the file system's free space.
#pragma once

#include <memory>
#include <optional>
#include <string>

struct nfs_context;

namespace hapair::drills {

class NfsRequests {
 public:
  NfsRequests(std::string host, std::string path);

  // One request, after a mount if needed. Empty, or why it failed; the next one then mounts again.
  std::string once();

 private:
  static void on_answer(int status, nfs_context* context, void* data, void* self);
  std::string mount();
  std::string wait_for_answer(int queued);

  std::string host_;
  std::string path_;
  std::optional<std::string> answer_;  // empty: success. Destroying the context still calls on_answer.
  std::unique_ptr<nfs_context, void (*)(nfs_context*)> context_;
};

}  // namespace hapair::drills
