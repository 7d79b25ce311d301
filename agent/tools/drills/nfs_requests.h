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

  // Sends one request, after a mount if needed. Returns the error, or "". After an error, the next call mounts again.
  std::string once();

 private:
  static void on_answer(int status, nfs_context* context, void* data, void* self);
  std::string mount();
  std::string wait_for_answer(int queued);

  std::string host_;
  std::string path_;
  std::optional<std::string> answer_;  // "" means success. Must outlive context_, whose destructor calls on_answer.
  std::unique_ptr<nfs_context, void (*)(nfs_context*)> context_;
};

}  // namespace hapair::drills
