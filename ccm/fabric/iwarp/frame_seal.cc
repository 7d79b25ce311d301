#include "ccm/fabric/iwarp/frame_seal.h"

#include <openssl/evp.h>
#include <sys/mman.h>

#include <array>
#include <atomic>
#include <cstring>
#include <utility>

namespace hapair::ccm::iwarp {
namespace {

// It has a library context of its own, so that a consumer's use of OpenSSL does not change it.
const EVP_CIPHER* frame_cipher() {
  static OSSL_LIB_CTX* const library = ::OSSL_LIB_CTX_new();
  static const EVP_CIPHER* const cipher = ::EVP_CIPHER_fetch(library, "AES-256-GCM", nullptr);
  return cipher;
}

// A word that the kernel zeroes in a forked child. Null if it cannot.
std::uint64_t* word_lost_in_fork() {
  static std::uint64_t* const word = []() -> std::uint64_t* {
    void* const page = ::mmap(nullptr, sizeof *word, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    if (page == MAP_FAILED || ::madvise(page, sizeof *word, MADV_WIPEONFORK) != 0) return nullptr;
    return static_cast<std::uint64_t*>(page);
  }();
  return word;
}

// Not zero, and higher than in any ancestor. Unlike a process ID, it costs no system call.
std::uint64_t process_number() {
  static std::atomic<std::uint64_t> last{0};
  const std::atomic_ref word(*word_lost_in_fork());
  std::uint64_t number = word.load();
  if (number == 0) word.compare_exchange_strong(number, ++last);
  return word.load();
}

// With a null `to`, the bytes are only authenticated.
bool run_cipher(EVP_CIPHER_CTX* context, std::span<const std::byte> from, std::byte* to) {
  int written = 0;
  return from.empty() ||
         ::EVP_CipherUpdate(context, reinterpret_cast<unsigned char*>(to), &written,
                            reinterpret_cast<const unsigned char*>(from.data()), static_cast<int>(from.size())) == 1;
}

bool finish_cipher(EVP_CIPHER_CTX* context) {
  std::array<unsigned char, EVP_MAX_BLOCK_LENGTH> unused{};
  int written = 0;
  return ::EVP_CipherFinal_ex(context, unused.data(), &written) == 1;
}

bool exchange_tag(EVP_CIPHER_CTX* context, int request, std::span<std::byte> frame) {
  return ::EVP_CIPHER_CTX_ctrl(context, request, kSealTagBytes, frame.last(kSealTagBytes).data()) == 1;
}

}  // namespace

void FrameSeal::FreeContext::operator()(evp_cipher_ctx_st* context) const { ::EVP_CIPHER_CTX_free(context); }

std::expected<std::unique_ptr<FrameSeal>, std::string> FrameSeal::make() {
  if (word_lost_in_fork() == nullptr) return std::unexpected("encryption needs a kernel with MADV_WIPEONFORK");
  std::unique_ptr<FrameSeal> seal(new FrameSeal);
  for (Direction* direction : {&seal->out_, &seal->in_}) {
    direction->context.reset(::EVP_CIPHER_CTX_new());
    const int encrypts = direction == &seal->out_ ? 1 : 0;
    if (!direction->context || frame_cipher() == nullptr ||
        ::EVP_CipherInit_ex2(direction->context.get(), frame_cipher(), nullptr, nullptr, encrypts, nullptr) != 1) {
      return std::unexpected("libcrypto cannot provide AES-256-GCM");
    }
  }
  return seal;
}

void FrameSeal::begin(const Key& connection, Role role) {
  out_.key = connection.derive("hapair port initiator 1", {});
  in_.key = connection.derive("hapair port responder 1", {});
  if (role == Role::responder) std::swap(out_.key, in_.key);
  out_.frames = in_.frames = 0;
  process_ = process_number();
}

bool FrameSeal::begin_frame(Direction& direction, std::span<const std::byte> frame) const {
  if (process_ != process_number()) return false;
  const std::uint64_t number = direction.frames++;
  const bool new_key = number % kFramesPerKey == 0;
  if (new_key) direction.key = direction.key.derive("hapair port frames 1", {});
  std::array<unsigned char, 12> nonce{};
  std::memcpy(nonce.data(), &number, sizeof number);
  constexpr int kSameDirection = -1;
  return ::EVP_CipherInit_ex2(direction.context.get(), nullptr, new_key ? direction.key.bytes().data() : nullptr,
                              nonce.data(), kSameDirection, nullptr) == 1 &&
         run_cipher(direction.context.get(), frame.first(kFpduLengthBytes), nullptr);
}

bool FrameSeal::seal(std::span<std::byte> frame, std::size_t head_bytes, std::span<const std::byte> payload) {
  EVP_CIPHER_CTX* const context = out_.context.get();
  const std::span<std::byte> header = frame.first(head_bytes).subspan(kFpduLengthBytes);
  const bool sealed = begin_frame(out_, frame) && run_cipher(context, header, header.data()) &&
                      run_cipher(context, payload, frame.data() + head_bytes) && finish_cipher(context) &&
                      exchange_tag(context, EVP_CTRL_AEAD_GET_TAG, frame);
  if (!sealed) end();
  return sealed;
}

bool FrameSeal::open(std::span<std::byte> frame) {
  EVP_CIPHER_CTX* const context = in_.context.get();
  const std::span<std::byte> ulpdu = frame.first(frame.size() - kSealTagBytes).subspan(kFpduLengthBytes);
  const bool opened = begin_frame(in_, frame) && run_cipher(context, ulpdu, ulpdu.data()) &&
                      exchange_tag(context, EVP_CTRL_AEAD_SET_TAG, frame) && finish_cipher(context);
  if (!opened) end();
  return opened;
}

}  // namespace hapair::ccm::iwarp
