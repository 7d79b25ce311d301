#include "ccm/boot/netlink_links.h"

#include <linux/if_addr.h>
#include <net/if.h>
#include <netlink/addr.h>
#include <netlink/errno.h>
#include <netlink/msg.h>
#include <netlink/netlink.h>
#include <netlink/route/addr.h>
#include <netlink/route/link.h>
#include <netlink/route/link/vlan.h>
#include <netlink/socket.h>
#include <rdma/rdma_netlink.h>

#include <memory>
#include <utility>

namespace hapair::ccm::links {
namespace {

template <auto Free>
struct FreedBy {
  void operator()(auto* what) const { Free(what); }
};
using Socket = std::unique_ptr<nl_sock, FreedBy<nl_socket_free>>;
using Link = std::unique_ptr<rtnl_link, FreedBy<rtnl_link_put>>;
using Address = std::unique_ptr<rtnl_addr, FreedBy<rtnl_addr_put>>;
using RawAddress = std::unique_ptr<nl_addr, FreedBy<nl_addr_put>>;
using Message = std::unique_ptr<nl_msg, FreedBy<nlmsg_free>>;

// `request` returns 0 or a negative libnl error. The error `tolerated` counts as success.
template <class Request>
Result ask_kernel(int protocol, int tolerated, const Request& request) {
  const Socket socket(nl_socket_alloc());
  int status = socket ? nl_connect(socket.get(), protocol) : -NLE_NOMEM;
  if (status >= 0) status = request(socket.get());
  if (status >= 0 || status == -tolerated) return {};
  return std::unexpected(nl_geterror(status));
}

template <class Change>
Result change_link(int index, const Change& describe) {
  return ask_kernel(NETLINK_ROUTE, NLE_SUCCESS, [&](nl_sock* socket) {
    const Link which(rtnl_link_alloc());
    const Link change(rtnl_link_alloc());
    if (!which || !change) return -NLE_NOMEM;
    rtnl_link_set_ifindex(which.get(), index);
    describe(change.get());
    return rtnl_link_change(socket, which.get(), change.get(), 0);
  });
}

}  // namespace

Result rename(int index, const std::string& name) {
  return change_link(index, [&](rtnl_link* link) { rtnl_link_set_name(link, name.c_str()); });
}

Result set_mtu(int index, std::uint32_t mtu) {
  return change_link(index, [mtu](rtnl_link* link) { rtnl_link_set_mtu(link, mtu); });
}

Result set_up(int index) {
  return change_link(index, [](rtnl_link* link) { rtnl_link_set_flags(link, IFF_UP); });
}

Result add_vlan(int parent_index, std::uint16_t id, const std::string& name) {
  return ask_kernel(NETLINK_ROUTE, NLE_EXIST, [&](nl_sock* socket) {
    const Link vlan(rtnl_link_vlan_alloc());
    if (!vlan) return -NLE_NOMEM;
    rtnl_link_set_link(vlan.get(), parent_index);
    rtnl_link_set_name(vlan.get(), name.c_str());
    if (const int status = rtnl_link_vlan_set_id(vlan.get(), id); status < 0) return status;
    return rtnl_link_add(socket, vlan.get(), NLM_F_CREATE | NLM_F_EXCL);
  });
}

Result add_address(int index, const std::string& address, std::uint8_t prefix_length) {
  return ask_kernel(NETLINK_ROUTE, NLE_EXIST, [&](nl_sock* socket) {
    nl_addr* parsed = nullptr;
    if (const int status = nl_addr_parse(address.c_str(), AF_UNSPEC, &parsed); status < 0) return status;
    const RawAddress raw(parsed);
    nl_addr_set_prefixlen(raw.get(), prefix_length);
    const Address added(rtnl_addr_alloc());
    if (!added) return -NLE_NOMEM;
    rtnl_addr_set_ifindex(added.get(), index);
    if (const int status = rtnl_addr_set_local(added.get(), raw.get()); status < 0) return status;
    // Skip duplicate address detection, so that the address is usable at once.
    if (nl_addr_get_family(raw.get()) == AF_INET6) rtnl_addr_set_flags(added.get(), IFA_F_NODAD);
    return rtnl_addr_add(socket, added.get(), 0);
  });
}

// Sends RDMA_NLDEV_CMD_NEWLINK (include/uapi/rdma/rdma_netlink.h). The kernel then also loads the driver `kind`.
Result add_rdma_device(const std::string& name, const std::string& kind, const std::string& interface) {
  return ask_kernel(NETLINK_RDMA, NLE_EXIST, [&](nl_sock* socket) {
    const Message message(
        nlmsg_alloc_simple(RDMA_NL_GET_TYPE(RDMA_NL_NLDEV, RDMA_NLDEV_CMD_NEWLINK), NLM_F_REQUEST | NLM_F_ACK));
    if (!message) return -NLE_NOMEM;
    for (const auto& [attribute, text] :
         {std::pair(RDMA_NLDEV_ATTR_DEV_NAME, &name), std::pair(RDMA_NLDEV_ATTR_LINK_TYPE, &kind),
          std::pair(RDMA_NLDEV_ATTR_NDEV_NAME, &interface)}) {
      if (const int status = nla_put_string(message.get(), attribute, text->c_str()); status < 0) return status;
    }
    if (const int status = nl_send_auto(socket, message.get()); status < 0) return status;
    return nl_wait_for_ack(socket);
  });
}

}  // namespace hapair::ccm::links
