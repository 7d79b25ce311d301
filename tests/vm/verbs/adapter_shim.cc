// A library for LD_PRELOAD that makes a soft device behave as real adapters are documented to. ADAPTER selects how:
//
//   no-windows     It advertises memory windows, and its provider cannot allocate one (bnxt_re).
//   iwarp-access   The target of a read needs the right to be written remotely (RFC 5040; cxgb4, irdma). The
//                  vendor is Chelsio.
//   slow-firmware  Each control call waits for firmware, and the process aborts if its main thread makes one while
//                  /tmp/guard-main-thread exists. Creating a queue pair on rxe0 also waits while /tmp/stall exists.
//   small-depth    A queue pair has one outstanding read in each direction.
//   long-ack       The ACK timeout is at least 4.3 s, whatever is asked for.
//
// Under every profile, rdma_accept refuses an initiator depth above the one in the request, as its manual allows.
// The file /tmp/class.DEVICE.N shows that a queue pair was given the traffic class N.
#include <dlfcn.h>
#include <fcntl.h>
#include <infiniband/verbs.h>
#include <rdma/rdma_cma.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdlib>
#include <map>
#include <mutex>
#include <string>
#include <string_view>

#undef ibv_reg_mr

namespace {

constexpr useconds_t kFirmwareUs = 40'000;
constexpr std::uint8_t kLongAckExponent = 20;
constexpr std::uint32_t kChelsio = 0x1425;

bool profile_is(std::string_view name) {
  const char* const profile = std::getenv("ADAPTER");  // NOLINT(concurrency-mt-unsafe)
  return profile != nullptr && name == profile;
}

template <class Function>
Function* real(Function* /*own*/, const char* name, const char* version) {
  return reinterpret_cast<Function*>(::dlvsym(RTLD_NEXT, name, version));
}
#define REAL(function, version) real(function, #function, version)

bool exists(const char* path) { return ::access(path, F_OK) == 0; }
void touch(const std::string& path) { ::close(::open(path.c_str(), O_CREAT | O_WRONLY | O_CLOEXEC, 0600)); }

void wait_for_firmware() {
  if (!profile_is("slow-firmware")) return;
  if (::gettid() == ::getpid() && exists("/tmp/guard-main-thread")) std::abort();
  ::usleep(kFirmwareUs);
}

int refuse() {
  errno = EINVAL;
  return -1;
}

std::mutex mutex;
std::map<std::uint32_t, unsigned int> rights_by_key;
std::map<const rdma_cm_id*, std::uint8_t> requested_depths;
int (*real_post_send)(ibv_qp*, ibv_send_wr*, ibv_send_wr**) = nullptr;

ibv_mr* note_rights(ibv_mr* region, unsigned int rights) {
  const std::scoped_lock lock(mutex);
  if (region != nullptr) rights_by_key[region->lkey] = rights;
  return region;
}

int post_with_iwarp_rules(ibv_qp* pair, ibv_send_wr* first, ibv_send_wr** refused) {
  for (ibv_send_wr* work = first; work != nullptr; work = work->next) {
    const std::scoped_lock lock(mutex);
    if (work->opcode != IBV_WR_RDMA_READ || work->num_sge == 0) continue;
    if ((rights_by_key[work->sg_list->lkey] & IBV_ACCESS_REMOTE_WRITE) != 0) continue;
    *refused = work;
    return EACCES;
  }
  return real_post_send(pair, first, refused);
}

bool too_deep(const rdma_conn_param& parameters) {
  return profile_is("small-depth") && std::max(parameters.responder_resources, parameters.initiator_depth) > 1;
}

}  // namespace

extern "C" {

ibv_pd* ibv_alloc_pd(ibv_context* context) {
  if (profile_is("no-windows")) context->ops.alloc_mw = nullptr;
  if (profile_is("iwarp-access") && context->ops.post_send != post_with_iwarp_rules) {
    real_post_send = context->ops.post_send;
    context->ops.post_send = post_with_iwarp_rules;
  }
  wait_for_firmware();
  return REAL(ibv_alloc_pd, "IBVERBS_1.1")(context);
}

ibv_mr* ibv_reg_mr(ibv_pd* domain, void* address, size_t length, int rights) {
  wait_for_firmware();
  ibv_mr* const region = REAL(ibv_reg_mr, "IBVERBS_1.1")(domain, address, length, rights);
  return note_rights(region, static_cast<unsigned int>(rights));
}

ibv_mr* ibv_reg_mr_iova2(ibv_pd* domain, void* address, size_t length, uint64_t iova, unsigned int rights) {
  wait_for_firmware();
  return note_rights(REAL(ibv_reg_mr_iova2, "IBVERBS_1.8")(domain, address, length, iova, rights), rights);
}

int ibv_query_device(ibv_context* context, ibv_device_attr* attributes) {
  const int error = REAL(ibv_query_device, "IBVERBS_1.1")(context, attributes);
  if (profile_is("small-depth")) attributes->max_qp_rd_atom = attributes->max_qp_init_rd_atom = 1;
  if (profile_is("iwarp-access")) attributes->vendor_id = kChelsio;
  return error;
}

ibv_qp* ibv_create_qp(ibv_pd* domain, ibv_qp_init_attr* attributes) {
  wait_for_firmware();
  const bool stalls =
      profile_is("slow-firmware") && ::ibv_get_device_name(domain->context->device) == std::string_view("rxe0");
  while (stalls && exists("/tmp/stall")) {
    touch("/tmp/stalled");
    ::usleep(kFirmwareUs);
  }
  return REAL(ibv_create_qp, "IBVERBS_1.1")(domain, attributes);
}

int ibv_modify_qp(ibv_qp* pair, ibv_qp_attr* attributes, int mask) {
  wait_for_firmware();
  const bool deep = ((mask & IBV_QP_MAX_QP_RD_ATOMIC) != 0 && attributes->max_rd_atomic > 1) ||
                    ((mask & IBV_QP_MAX_DEST_RD_ATOMIC) != 0 && attributes->max_dest_rd_atomic > 1);
  if (deep && profile_is("small-depth")) return EINVAL;
  if (profile_is("long-ack")) attributes->timeout = std::max(attributes->timeout, kLongAckExponent);
  if ((mask & IBV_QP_AV) != 0) {
    const std::string device = ::ibv_get_device_name(pair->context->device);
    touch("/tmp/class." + device + "." + std::to_string(attributes->ah_attr.grh.traffic_class));
  }
  return REAL(ibv_modify_qp, "IBVERBS_1.1")(pair, attributes, mask);
}

int ibv_destroy_qp(ibv_qp* pair) {
  wait_for_firmware();
  return REAL(ibv_destroy_qp, "IBVERBS_1.1")(pair);
}

int rdma_get_cm_event(rdma_event_channel* channel, rdma_cm_event** event) {
  const int status = REAL(rdma_get_cm_event, "RDMACM_1.0")(channel, event);
  if (status == 0 && (*event)->event == RDMA_CM_EVENT_CONNECT_REQUEST) {
    const std::scoped_lock lock(mutex);
    requested_depths[(*event)->id] = (*event)->param.conn.initiator_depth;
  }
  return status;
}

int rdma_connect(rdma_cm_id* id, rdma_conn_param* parameters) {
  return too_deep(*parameters) ? refuse() : REAL(rdma_connect, "RDMACM_1.0")(id, parameters);
}

int rdma_accept(rdma_cm_id* id, rdma_conn_param* parameters) {
  {
    const std::scoped_lock lock(mutex);
    if (too_deep(*parameters) || parameters->initiator_depth > requested_depths[id]) return refuse();
  }
  return REAL(rdma_accept, "RDMACM_1.0")(id, parameters);
}

}  // extern "C"
