#include "agent/types/access_change.h"

#include <fmt/core.h>
#include <algorithm>
#include <array>
#include <utility>
#include "agent/base/os/text.h"
#include "ccm/base/join.h"

namespace hapair::agent {
namespace {

AccessList access_of(const PoolConfig& pool) {
  AccessList all;
  for (const ResourceConfig& resource : pool.resources) all.merge(type_of(resource).access(resource));
  return all;
}

const Grant* listed_grant(const AccessList& list, const std::string& object, const Grant& client) {
  const auto grants = list.find(object);
  if (grants == list.end()) return nullptr;
  const auto found = std::ranges::find(grants->second, client.key, &Grant::key);
  return found == grants->second.end() ? nullptr : &*found;
}

// The grants that can decide for the hosts of `client`.
struct Matches {
  std::vector<std::pair<std::string, const Grant*>> grants;  // with their objects
  bool complete = false;                                     // the last one covers all of those hosts
};

// A grant that the server prefers to `client` for the same object is left out, because it is compared on its own.
Matches matches_in(const AccessList& list, const std::string& object, const Grant& client) {
  Matches found;
  for (std::string place = object;; place.erase(place.rfind('/'))) {
    if (const auto grants = list.find(place); grants != list.end()) {
      for (const Grant& grant : grants->second) {
        const bool inside = grant.key.starts_with(client.key);
        const bool by_name =
            (grant.may_match_any || client.may_match_any) && !(grant.is_one_host && client.is_one_host);
        found.complete = client.key.starts_with(grant.key);
        if (found.complete || (place == object ? by_name && grant.rank >= client.rank : by_name || inside))
          found.grants.emplace_back(place, &grant);
        if (found.complete) return found;
      }
    }
    if (!place.contains('/')) return found;
  }
}

unsigned certain_rights(const Matches& matches) {
  unsigned rights = matches.complete ? ~0U : 0U;
  for (const auto& [object, grant] : matches.grants) rights &= grant->rights;
  return rights;
}

// Such as "read and write".
std::string rights_text(unsigned rights) {
  static constexpr std::array<std::pair<unsigned, const char*>, 6> kVerbs{{{Grant::kConnect, "connect to"},
                                                                           {Grant::kRead, "read"},
                                                                           {Grant::kWrite, "write"},
                                                                           {Grant::kRoot, "act as root on"},
                                                                           {Grant::kOwnIds, "act as any user on"},
                                                                           {Grant::kNoChap, "skip CHAP for"}}};
  if ((rights & Grant::kRead) != 0) rights &= ~(Grant::kOwnIds | Grant::kNoChap);
  Lines verbs;
  for (const auto& [right, verb] : kVerbs) {
    if ((rights & right) != 0) verbs.emplace_back(verb);
  }
  return joined(verbs, " and ");
}

class AccessComparison {
 public:
  AccessComparison(std::string pool, AccessList active, AccessList next, AccessChange& change)
      : pool_(std::move(pool)), active_(std::move(active)), next_(std::move(next)), change_(change) {}

  void run() {
    for (const auto& [object, grants] : next_) {
      for (const Grant& grant : grants) {
        const Grant* old = listed_grant(active_, object, grant);
        const unsigned had = old != nullptr ? old->rights : certain_rights(matches_in(active_, object, grant));
        note(object, grant, grant.rights & ~had);
      }
    }
    for (const auto& [object, grants] : active_) {
      for (const Grant& grant : grants) {
        if (listed_grant(next_, object, grant) == nullptr) compare_removed(object, grant);
      }
    }
  }

 private:
  void note(const std::string& object, const Grant& client, unsigned gained) {
    if (gained != 0)
      change_.widenings.push_back(fmt::format("{}: {} may now {} {}", pool_, client.who, rights_text(gained), object));
  }

  // What a new grant gives was asked for. What an old one gives is a side effect.
  void compare_removed(const std::string& object, const Grant& removed) {
    unsigned by_new_grants = 0;
    for (const auto& [place, grant] : matches_in(next_, object, removed).grants) {
      const Grant* old = listed_grant(active_, place, *grant);
      const unsigned gained = grant->rights & ~removed.rights;
      by_new_grants |= gained;
      if (old == nullptr || (gained & old->rights) == 0) continue;
      change_.refusals.push_back(fmt::format(
          "{}: without its own entry, {} could {} {} through the entry for {}{}; narrow that entry, or first give the "
          "client the same options",
          pool_, removed.who, rights_text(gained & old->rights), object, grant->who,
          place == object ? "" : " of " + place));
      return;
    }
    note(object, removed, by_new_grants);
  }

  std::string pool_;
  AccessList active_;
  AccessList next_;
  AccessChange& change_;
};

std::string listed_clients(const ResourceConfig& resource) {
  std::string list = resource.parameter(type_of(resource).traits.access_parameter);
  std::ranges::replace(list, ',', ' ');
  return std::string(trimmed(list));
}

// Revoking the last client must not admit everyone.
void refuse_emptied_lists(const PoolConfig& active, const PoolConfig& next, Lines& refusals) {
  for (const ResourceConfig& resource : next.resources) {
    const TypeTraits& traits = type_of(resource).traits;
    const auto was_limited = [&traits](const ResourceConfig& old) {
      const std::string clients = listed_clients(old);
      return type_of(old).traits.service == traits.service && !clients.empty() && clients != "*";
    };
    if (traits.access_parameter.empty() || !listed_clients(resource).empty() ||
        std::ranges::none_of(active.resources, was_limited))
      continue;
    refusals.push_back(fmt::format("{}/{}: without {}, every host would have access; {}", next.name.view(),
                                   resource.name, traits.access_parameter,
                                   resource.provider != "hapair" ? "keep one, or remove the pool first"
                                   : traits.serves_blocks        ? R"(write "none" for no host, or "*" for all)"
                                                                 : R"(keep one, or write "*" for all)"));
  }
}

// Earlier releases wrote no list for a pool that admits every host. Such a pool keeps its clients, but gets nothing
// new.
void refuse_unnamed_clients(const AccessList& active, const PoolConfig& next, Lines& refusals) {
  for (const ResourceConfig& resource : next.resources) {
    const ResourceType& type = type_of(resource);
    if (resource.provider != "hapair" || type.traits.access_parameter.empty() || !listed_clients(resource).empty())
      continue;
    for (const auto& [object, grants] : type.access(resource)) {
      if (active.contains(object)) continue;
      refusals.push_back(
          fmt::format(R"({}/{}: every host could use {}; first name the clients in {}, or write "*" there for all)",
                      next.name.view(), resource.name, object, type.traits.access_parameter));
      break;
    }
  }
}

}  // namespace

AccessChange access_change(const PoolList& active, const PoolList& next) {
  AccessChange change;
  for (const PoolConfig& pool : next) {
    const auto old = std::ranges::find(active, pool.name, &PoolConfig::name);
    if (old != active.end()) {
      if (std::ranges::equal(old->resources, pool.resources, {}, &ResourceConfig::parameters,
                             &ResourceConfig::parameters))
        continue;
      refuse_emptied_lists(*old, pool, change.refusals);
    }
    AccessList before = old == active.end() ? AccessList() : access_of(*old);
    refuse_unnamed_clients(before, pool, change.refusals);
    AccessComparison(pool.name.text(), std::move(before), access_of(pool), change).run();
  }
  return change;
}

}  // namespace hapair::agent
