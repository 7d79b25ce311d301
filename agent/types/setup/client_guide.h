// The steps with which a hypervisor or Windows uses a pool, and what does not suit it. Pure.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace hapair::cli {

enum class ClientKind : std::uint8_t { proxmox, libvirt, esxi, windows };
inline constexpr std::array<std::string_view, 4> kClientKinds{"proxmox", "libvirt", "esxi", "windows"};

struct ClientRequest {
  ClientKind kind = ClientKind::proxmox;
  std::string pool;
  std::int64_t timeout_s = 0;  // the client must wait this long for the pool
  std::vector<std::string> addresses{};
  std::vector<std::string> linux_commands{};
};

struct ClientGuide {
  std::vector<std::string> steps{};  // commands, and comments that begin with '#'; none if it cannot use the pool
  std::vector<std::string> warnings{};
};

// A command for any POSIX shell that asks for words and puts them into the variables, so that the commands after it can
// be pasted as they are, and no secret enters the shell's history.
std::string shell_prompt(std::string_view question, std::string_view variables);
std::string powershell_quoted(std::string_view text);
// The address as a UNC path has it, without colons.
std::string unc_host(std::string address);
// What a hypervisor that stores virtual machines on the pool needs beside its connection.
void add_hypervisor_timeouts(const ClientRequest& request, ClientGuide& guide);

}  // namespace hapair::cli
