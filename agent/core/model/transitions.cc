#include "agent/core/model/transitions.h"

#include <algorithm>
#include <array>
#include <initializer_list>
#include <vector>

#include "agent/core/model/event_kinds.h"

namespace hapair::agent {
namespace {

using S = PoolState;
using E = PoolEvent;
using G = Guard;

constexpr const char* kStopWanted = "an operator has stopped or removed it";

constexpr auto kTransitions = std::to_array<Transition>({
    {S::probing, E::all_running, G::runs_above, S::stopping,
     "running here, but the partner runs it at a higher epoch; stopping"},
    {S::probing, E::some_running, G::runs_above, S::stopping,
     "partly running here, but the partner runs it at a higher epoch; stopping"},
    {S::probing, E::none_running, G::runs_above, S::elsewhere, "not running here; the partner holds it"},
    {S::probing, E::all_running, G::held_but_stopped, S::stopping, kStopWanted},
    {S::probing, E::some_running, G::held_but_stopped, S::stopping, kStopWanted},
    {S::probing, E::none_running, G::held_but_stopped, S::stopping, kStopWanted},
    {S::probing, E::all_running, G::held_here, S::serving,
     "all resources are running and this node owns it; serving continues"},
    {S::probing, E::some_running, G::clusters_held, S::stopping,
     "partly running here, possibly from an interrupted stop; the cluster will place it"},
    {S::probing, E::none_running, G::clusters_held, S::stopping,
     "owned by this node but not running; releasing it so that the cluster can place it"},
    {S::probing, E::some_running, G::held_here, S::starting,
     "owned by this node but only partly running; starting the remaining resources"},
    {S::probing, E::none_running, G::held_here, S::starting, "owned by this node but not running; starting it again"},
    {S::probing, E::all_running, G::always, S::stopping, "running here, but this node does not own it; stopping"},
    {S::probing, E::some_running, G::always, S::stopping,
     "partly running here, but this node does not own it; stopping"},
    {S::probing, E::none_running, G::offered_here, S::released,
     "this node released it, and the partner may have taken it"},
    {S::probing, E::none_running, G::partners_by_record, S::elsewhere,
     "the ownership record assigns it to the partner"},
    {S::probing, E::none_running, G::always, S::unsettled,
     "not running here; the owner is unknown until the partner reports"},

    {S::probing, E::lease_lost, G::always, S::stopping, "its lease has ended; making sure that it is stopped here"},

    {S::probing, E::partner_able, G::retry_awaited, S::stopping, "it failed here, and the partner can now try it"},
    {S::probing, E::partner_wants, G::retry_awaited, S::stopping, "the partner requested it"},
    {S::probing, E::shutdown, G::retry_awaited, S::stopping, "this node is shutting down and hands it over"},
    {S::probing, E::shutdown, G::held_back, S::stopping, "this node is shutting down and releases it"},
    {S::probing, E::operator_takeover, G::retry_awaited, S::probing,
     "retry requested by an operator; probing its resources"},

    {S::probing, E::operator_takeover, G::lease_awaited, S::claiming,
     "an operator chose not to wait for a lease; claiming it"},
    {S::probing, E::operator_force, G::lease_awaited, S::claiming, "forced takeover requested by an operator"},

    {S::unsettled, E::partner_released, G::may_take, S::acquiring, "the partner released it"},
    {S::unsettled, E::partner_holds, G::always, S::elsewhere, "the partner holds it"},
    {S::unsettled, E::partner_vacant, G::home_or_owner_here, S::asking,
     "the partner does not hold it; asking for confirmation before starting it"},
    {S::unsettled, E::partner_vacant, G::cluster_decides, S::elsewhere, "no node holds it; the cluster will place it"},
    {S::unsettled, E::partner_vacant, G::always, S::elsewhere, "no node holds it, and this node is not to start it"},
    {S::unsettled, E::still_owned, G::may_take, S::acquiring,
     "this node has kept it, so the partner need not be asked"},
    {S::unsettled, E::partner_down, G::may_claim, S::claiming,
     "the partner went down before the owner was agreed; claiming it"},
    {S::unsettled, E::operator_takeover, G::always, S::claiming,
     "takeover requested by an operator, without contact with the partner"},
    {S::unsettled, E::operator_force, G::always, S::claiming, "forced takeover requested by an operator"},

    {S::unsettled, E::partner_wants, G::clusters_to_give, S::releasing,
     "the cluster wants it on the partner, and it is not running here"},
    {S::unsettled, E::cluster_order, G::always, S::claiming,
     "the cluster promotes it here and the partner does not answer; claiming it"},

    {S::asking, E::partner_released, G::may_take, S::acquiring, "the partner released it"},
    {S::asking, E::partner_answered, G::always, S::acquiring,
     "the partner confirmed that it neither holds nor claims it"},
    {S::asking, E::partner_holds, G::always, S::elsewhere, "the partner holds it"},
    {S::asking, E::partner_down, G::always, S::unsettled, "the partner stopped answering before it confirmed"},
    {S::asking, E::operator_force, G::always, S::claiming, "forced takeover requested by an operator"},
    {S::asking, E::cluster_demote, G::always, S::unsettled, "the cluster cancelled the promotion"},
    {S::asking, E::poisoned, G::always, S::unsettled,
     "the partner sent a poison order; its earlier answers no longer count"},
    {S::asking, E::shutdown, G::always, S::unsettled, "this node is shutting down"},
    {S::asking, E::operator_stop, G::always, S::unsettled, kStopWanted},
    {S::asking, E::evacuate, G::always, S::unsettled, "another pool cannot be stopped, so this node starts nothing"},

    {S::elsewhere, E::partner_released, G::may_take, S::acquiring, "the partner stopped and released it"},
    {S::elsewhere, E::still_owned, G::may_take, S::acquiring,
     "this node has kept it, so the partner need not be asked"},
    {S::elsewhere, E::partner_down, G::automatic_may_take, S::claiming, "the partner appears to be down; claiming it"},
    {S::elsewhere, E::partner_stuck, G::automatic_may_take, S::claiming,
     "the partner cannot stop it and asks to be fenced; claiming it"},
    {S::elsewhere, E::partner_rebooted, G::automatic_may_take, S::claiming,
     "the partner rebooted; claiming it without fencing"},
    {S::elsewhere, E::partner_vacant, G::home_or_owner_here, S::asking,
     "the partner does not hold it; asking for confirmation before starting it"},
    {S::elsewhere, E::partner_wants, G::clusters_to_give, S::releasing,
     "the cluster wants it on the partner, and it is not running here"},
    {S::elsewhere, E::copy_lost, G::owner_here, S::releasing,
     "only the partner's copy is current, so it is offered to the partner"},
    {S::elsewhere, E::standby, G::owner_here, S::releasing,
     "this node is in standby, so it offers the pool to the partner"},
    {S::elsewhere, E::operator_takeover, G::partner_alive, S::requesting,
     "takeover requested by an operator; asking the partner to release it"},
    {S::elsewhere, E::operator_takeover, G::always, S::claiming,
     "takeover requested by an operator and the partner does not answer; claiming it"},
    {S::elsewhere, E::operator_force, G::always, S::claiming, "forced takeover requested by an operator"},
    {S::elsewhere, E::cluster_order, G::partner_alive, S::requesting,
     "the cluster promotes it here; asking the partner to release it"},
    {S::elsewhere, E::cluster_order, G::always, S::claiming,
     "the cluster promotes it here and the partner does not answer; claiming it"},

    {S::requesting, E::partner_released, G::always, S::acquiring, "the partner stopped and released it"},
    {S::requesting, E::partner_down, G::always, S::claiming, "the partner went down during the request; claiming it"},
    {S::requesting, E::partner_rebooted, G::always, S::claiming,
     "the partner rebooted during the request; claiming it without fencing"},
    {S::requesting, E::bound_passed, G::always, S::elsewhere,
     "the partner did not release it in time; request withdrawn"},
    {S::requesting, E::partner_vetoes, G::always, S::elsewhere,
     "the partner vetoed or cancelled the move (see hapair events there); request withdrawn"},
    {S::requesting, E::operator_force, G::always, S::claiming, "forced takeover requested by an operator"},
    {S::requesting, E::cluster_demote, G::always, S::elsewhere,
     "the cluster cancelled the promotion; request withdrawn"},
    {S::requesting, E::poisoned, G::always, S::elsewhere, "the partner sent a poison order; request withdrawn"},
    {S::requesting, E::shutdown, G::always, S::elsewhere, "this node is shutting down"},
    {S::requesting, E::operator_stop, G::always, S::elsewhere, kStopWanted},

    {S::claiming, E::durable, G::always, S::fencing,
     "the claim is on disk; waiting for proof that the partner has stopped"},
    {S::claiming, E::not_durable, G::always, S::elsewhere,
     "the claim could not be written to disk; takeover abandoned"},
    {S::claiming, E::reboot_proved, G::always, S::acquiring,
     "the partner has reported a new boot ID; no fencing needed"},
    {S::claiming, E::partner_back, G::always, S::elsewhere,
     "the partner no longer appears to be down; claim withdrawn before fencing"},

    {S::claiming, E::poisoned, G::always, S::elsewhere, "the partner sent a poison order; claim withdrawn"},

    {S::fencing, E::poisoned, G::always, S::elsewhere,
     "the partner sent a poison order; claim withdrawn and any proof discarded"},
    {S::fencing, E::fence_confirmed, G::by_partner, S::acquiring,
     "the partner obeyed the poison order and gave the pool up"},
    {S::fencing, E::fence_confirmed, G::always, S::acquiring, "the partner is confirmed down"},
    {S::fencing, E::reboot_proved, G::always, S::acquiring,
     "the partner has reported a new boot ID; no fencing needed"},
    {S::fencing, E::cluster_vouches, G::always, S::acquiring,
     "the cluster promoted it, so it was stopped on the partner or that node was fenced"},
    {S::fencing, E::lease_expired, G::always, S::acquiring,
     "the partner's lease has expired, so it no longer serves the pool"},
    {S::fencing, E::fence_failed, G::always, S::fencing, "fencing was not confirmed; retrying"},
    {S::fencing, E::fence_given_up, G::always, S::elsewhere, "fencing was not confirmed; claim withdrawn"},
    {S::fencing, E::partner_back, G::always, S::elsewhere, "the reason for the takeover has ended; claim withdrawn"},

    {S::acquiring, E::durable, G::stop_wanted, S::unsettled, kStopWanted},
    {S::acquiring, E::durable, G::always, S::starting, "the new epoch is on disk; starting resources"},
    {S::acquiring, E::poisoned, G::always, S::unsettled, "the partner sent a poison order; start cancelled"},
    {S::acquiring, E::lease_lost, G::always, S::stopping, "this node's lease has ended; start cancelled"},
    {S::acquiring, E::not_durable, G::always, S::elsewhere,
     "the new epoch could not be written to disk; start cancelled"},

    {S::starting, E::all_started, G::always, S::serving, "all resources started"},
    {S::starting, E::start_failed, G::always, S::stopping, "a resource failed to start; stopping the others"},
    {S::starting, E::superseded, G::always, S::stopping, "the partner runs it at a higher epoch; stopping"},
    {S::starting, E::lease_lost, G::always, S::stopping,
     "its lease expired and the partner may take it over; stopping"},
    {S::starting, E::operator_giveback, G::always, S::stopping, "giveback requested by an operator"},
    {S::starting, E::operator_stop, G::always, S::stopping, kStopWanted},
    {S::starting, E::cluster_demote, G::always, S::stopping, "the cluster demotes it"},
    {S::starting, E::poisoned, G::always, S::stopping, "the partner sent a poison order; stopping all pools"},
    {S::starting, E::evacuate, G::always, S::stopping,
     "another pool cannot be stopped; handing this one over before the node is reset"},
    {S::starting, E::shutdown, G::hands_over, S::stopping, "this node is shutting down and hands it over"},

    {S::serving, E::partner_wants, G::always, S::stopping, "the partner requested it; stopping"},
    {S::serving, E::operator_giveback, G::always, S::stopping, "giveback requested by an operator"},
    {S::serving, E::operator_stop, G::always, S::stopping, kStopWanted},
    {S::serving, E::standby, G::always, S::stopping, "this node is in standby; moving it to the partner"},
    {S::serving, E::cluster_demote, G::always, S::stopping, "the cluster demotes it"},
    {S::serving, E::giveback_due, G::always, S::stopping, "its home node has been stable long enough; giving it back"},
    {S::serving, E::copy_lost, G::always, S::stopping, "only the partner's copy is current; moving it"},
    {S::serving, E::network_lost, G::always, S::stopping,
     "clients can reach the partner better than this node; moving it"},
    {S::serving, E::resource_lost, G::always, S::stopping,
     "a resource failed and cannot be restarted here; failing over"},
    {S::serving, E::superseded, G::always, S::stopping, "the partner runs it at a higher epoch; stopping"},
    {S::serving, E::lease_lost, G::always, S::stopping, "its lease expired and the partner may take it over; stopping"},
    {S::serving, E::poisoned, G::always, S::stopping, "the partner sent a poison order; stopping all pools"},
    {S::serving, E::evacuate, G::always, S::stopping,
     "another pool cannot be stopped; handing this one over before the node is reset"},
    {S::serving, E::shutdown, G::hands_over, S::stopping, "this node is shutting down and hands it over"},

    {S::stopping, E::all_stopped, G::was_superseded, S::elsewhere, "stopped; the partner owns it"},
    {S::stopping, E::all_stopped, G::was_poisoned, S::unsettled,
     "stopped by the poison order; it is not released, and needs a new permit to start here"},
    {S::stopping, E::all_stopped, G::was_stopped, S::unsettled, "stopped on request; it stays this node's"},
    {S::stopping, E::all_stopped, G::lease_may_return, S::probing,
     "stopped but still owned by this node; waiting for a lease or the partner's agreement"},
    {S::stopping, E::all_stopped, G::taker_is_deaf, S::probing,
     "stopped for the partner, which is now unreachable; this node keeps it"},
    {S::stopping, E::all_stopped, G::taker_in_standby, S::probing,
     "stopped for the partner, which is now in standby; this node keeps it"},
    {S::stopping, E::all_stopped, G::was_stray, S::unsettled,
     "stopped; the owner is unknown until the partner reports"},
    {S::stopping, E::all_stopped, G::retries_here, S::probing,
     "stopped; the partner cannot take it, so this node keeps it and tries again"},
    {S::stopping, E::all_stopped, G::partner_proven_down, S::unsettled,
     "stopped; the partner is down, so it is not released"},
    {S::stopping, E::all_stopped, G::always, S::releasing, "all resources stopped"},
    {S::stopping, E::stop_failed, G::always, S::failed, "a resource failed to stop, so the pool cannot be released"},

    {S::releasing, E::durable, G::always, S::released, "the release is on disk; the partner may take it"},
    {S::releasing, E::not_durable, G::always, S::failed, "the release could not be written to disk"},

    {S::released, E::partner_holds, G::always, S::elsewhere, "the partner holds it"},
    {S::released, E::partner_released, G::may_take, S::acquiring, "the partner held it and has released it again"},
    {S::released, E::partner_down, G::automatic_may_take, S::claiming,
     "the partner went down before confirming that it took it; claiming it"},
    {S::released, E::poisoned, G::always, S::unsettled, "the partner sent a poison order; release withdrawn"},
    {S::released, E::operator_stop, G::always, S::unsettled, kStopWanted},
    {S::released, E::bound_passed, G::give_back_home, S::asking, "the partner did not take it; taking it back"},
    {S::released, E::operator_takeover, G::partner_alive, S::asking, "takeover requested by an operator"},
    {S::released, E::operator_takeover, G::always, S::claiming,
     "takeover requested by an operator, and the partner does not answer"},
    {S::released, E::operator_force, G::always, S::claiming, "forced takeover requested by an operator"},
    {S::released, E::cluster_order, G::partner_alive, S::asking,
     "the cluster promotes it here; asking the partner for confirmation before starting it"},
    {S::released, E::cluster_order, G::always, S::claiming,
     "the cluster promotes it here and the partner does not answer; claiming it"},

    {S::failed, E::retry_stop, G::always, S::stopping, "retrying the stop"},
    {S::failed, E::roll_back, G::held_here, S::probing, "it still cannot be released; serving it here again"},
    {S::failed, E::superseded, G::always, S::stopping, "the partner runs it at a higher epoch; stopping"},
    {S::failed, E::poisoned, G::always, S::stopping, "the partner sent a poison order; retrying the stop"},
    {S::failed, E::operator_takeover, G::always, S::probing, "retry requested by an operator; probing its resources"},
    {S::failed, E::operator_giveback, G::owner_here, S::stopping,
     "giveback requested by an operator; retrying the stop"},
    {S::failed, E::cluster_demote, G::always, S::stopping, "the cluster demotes it; retrying the stop"},
});

// Events that a state ignores for the same reason.
struct IgnoredGroup {
  S state;
  std::initializer_list<E> events;
  const char* why;
};

constexpr const char* kNothingAsked = "no release request is pending in this state";
constexpr const char* kNoLease = "the pool does not run here under a lease, and no claim is committed";
constexpr const char* kSameAsDown = "the reboot counts as partner-down in this state";
constexpr const char* kNoClaim = "this node has no claim on the pool";
constexpr const char* kNotUnderWay = "no such action is in progress in this state";
constexpr const char* kLevel = "the partner's status is evaluated again in the next state";
constexpr const char* kNothingHere = "the pool is not running here";
constexpr const char* kRefused = "the command is refused, with a reason, before it reaches the table";
constexpr const char* kFinishesOrder = "the current action finishes before the cluster's request is handled";
constexpr const char* kStopFirst = "the pool must be stopped or served again first";
constexpr const char* kFinishes = "the current action finishes before the shutdown is handled";

const IgnoredGroup kIgnored[] = {
    {S::probing, {E::poisoned}, "the probe finishes first; the pool is then stopped, not resumed"},
    {S::unsettled, {E::poisoned}, kNothingHere},
    {S::elsewhere, {E::poisoned}, kNothingHere},
    {S::stopping, {E::poisoned}, "the pool is already stopping, and will not be released"},
    {S::releasing, {E::poisoned}, "all resources are stopped; the release is withdrawn once it is written"},

    {S::unsettled, {E::lease_lost, E::lease_expired}, kNoLease},
    {S::asking, {E::lease_lost, E::lease_expired}, kNoLease},
    {S::elsewhere, {E::lease_lost, E::lease_expired}, kNoLease},
    {S::requesting, {E::lease_lost, E::lease_expired}, kNoLease},
    {S::claiming, {E::lease_lost, E::lease_expired}, kNoLease},
    {S::fencing, {E::lease_lost}, kNoLease},
    {S::acquiring, {E::lease_expired}, kNoLease},
    {S::stopping, {E::lease_lost}, "the pool is already stopping; the watchdog resets the node if that fails"},
    {S::failed, {E::lease_lost}, "the stop failed, so the watchdog resets the node"},
    {S::releasing, {E::lease_lost, E::lease_expired}, kNoLease},
    {S::released, {E::lease_lost, E::lease_expired}, kNoLease},
    {S::probing, {E::lease_expired}, kNoClaim},
    {S::starting, {E::lease_expired}, kNoClaim},
    {S::serving, {E::lease_expired}, kNoClaim},
    {S::stopping, {E::lease_expired}, kNoClaim},
    {S::failed, {E::lease_expired}, kNoClaim},

    {S::probing, {E::cluster_order, E::cluster_demote}, "the probe finishes first"},
    {S::unsettled, {E::cluster_demote}, kNothingHere},
    {S::asking, {E::cluster_order}, "the pool is already moving here"},
    {S::elsewhere, {E::cluster_demote}, kNothingHere},
    {S::requesting, {E::cluster_order}, "the pool is already moving here"},
    {S::claiming, {E::cluster_order, E::cluster_demote}, "the cluster's current request keeps or withdraws the claim"},
    {S::fencing, {E::cluster_order, E::cluster_demote}, "the cluster's current request keeps or withdraws the claim"},
    {S::acquiring, {E::cluster_order, E::cluster_demote}, kFinishesOrder},
    {S::starting, {E::cluster_order}, "the pool is already moving here"},
    {S::serving, {E::cluster_order}, "this node already holds the pool"},
    {S::stopping, {E::cluster_order, E::cluster_demote}, kFinishesOrder},
    {S::releasing, {E::cluster_order, E::cluster_demote}, kFinishesOrder},
    {S::released, {E::cluster_demote}, kNothingHere},
    {S::failed, {E::cluster_order}, "the failed stop must succeed first, or this node must be fenced"},
    {S::probing, {E::cluster_vouches}, kNoClaim},
    {S::unsettled, {E::cluster_vouches}, kNoClaim},
    {S::asking, {E::cluster_vouches}, kNoClaim},
    {S::elsewhere, {E::cluster_vouches}, kNoClaim},
    {S::requesting, {E::cluster_vouches}, kNoClaim},
    {S::claiming, {E::cluster_vouches}, "the claim is written to disk first"},
    {S::acquiring, {E::cluster_vouches}, kNoClaim},
    {S::starting, {E::cluster_vouches}, kNoClaim},
    {S::serving, {E::cluster_vouches}, kNoClaim},
    {S::stopping, {E::cluster_vouches}, kNoClaim},
    {S::releasing, {E::cluster_vouches}, kNoClaim},
    {S::released, {E::cluster_vouches}, kNoClaim},
    {S::failed, {E::cluster_vouches}, kNoClaim},

    {S::probing, {E::partner_vetoes}, kNothingAsked},
    {S::unsettled, {E::partner_vetoes}, kNothingAsked},
    {S::asking, {E::partner_vetoes}, kNothingAsked},
    {S::elsewhere, {E::partner_vetoes}, kNothingAsked},
    {S::claiming, {E::partner_vetoes}, kNothingAsked},
    {S::fencing, {E::partner_vetoes}, kNothingAsked},
    {S::acquiring, {E::partner_vetoes}, kNothingAsked},
    {S::starting, {E::partner_vetoes}, kNothingAsked},
    {S::serving, {E::partner_vetoes}, kNothingAsked},
    {S::stopping, {E::partner_vetoes}, kNothingAsked},
    {S::releasing, {E::partner_vetoes}, kNothingAsked},
    {S::released, {E::partner_vetoes}, kNothingAsked},
    {S::failed, {E::partner_vetoes}, kNothingAsked},

    {S::probing, {E::partner_rebooted, E::reboot_proved}, "the partner's status is evaluated again in the next state"},
    {S::unsettled, {E::partner_rebooted}, kSameAsDown},
    {S::asking, {E::partner_rebooted}, kSameAsDown},
    {S::claiming, {E::partner_rebooted}, "the pool is claimed already"},
    {S::fencing, {E::partner_rebooted}, "the pool is claimed already"},
    {S::acquiring, {E::partner_rebooted}, "this node already has its proof"},
    {S::starting, {E::partner_rebooted}, "this node already holds the pool"},
    {S::serving, {E::partner_rebooted}, "this node already holds the pool"},
    {S::stopping, {E::partner_rebooted}, "the current action finishes first"},
    {S::releasing, {E::partner_rebooted}, "the current action finishes first"},
    {S::released, {E::partner_rebooted}, kSameAsDown},
    {S::failed, {E::partner_rebooted}, kStopFirst},
    {S::unsettled, {E::reboot_proved}, kNotUnderWay},
    {S::asking, {E::reboot_proved}, kNotUnderWay},
    {S::elsewhere, {E::reboot_proved}, kNotUnderWay},
    {S::requesting, {E::reboot_proved}, kNotUnderWay},
    {S::acquiring, {E::reboot_proved}, kNotUnderWay},
    {S::starting, {E::reboot_proved}, kNotUnderWay},
    {S::serving, {E::reboot_proved}, kNotUnderWay},
    {S::stopping, {E::reboot_proved}, kNotUnderWay},
    {S::releasing, {E::reboot_proved}, kNotUnderWay},
    {S::released, {E::reboot_proved}, kNotUnderWay},
    {S::failed, {E::reboot_proved}, kNotUnderWay},

    {S::probing,
     {E::partner_holds, E::partner_vacant, E::partner_released, E::partner_answered, E::partner_down, E::partner_back},
     kLevel},
    {S::probing,
     {E::durable, E::not_durable, E::fence_confirmed, E::fence_failed, E::fence_given_up, E::all_started,
      E::start_failed, E::all_stopped, E::stop_failed, E::resource_lost, E::bound_passed, E::giveback_due},
     kNotUnderWay},
    {S::probing, {E::superseded}, "the probe decides whether anything must stop"},
    {S::probing, {E::operator_giveback}, kRefused},

    {S::unsettled, {E::superseded, E::partner_answered, E::shutdown}, kNothingHere},
    {S::unsettled, {E::partner_back}, kNoClaim},
    {S::unsettled,
     {E::all_running, E::some_running, E::none_running, E::durable, E::not_durable, E::fence_confirmed, E::fence_failed,
      E::fence_given_up, E::all_started, E::start_failed, E::all_stopped, E::stop_failed, E::resource_lost,
      E::bound_passed, E::giveback_due},
     kNotUnderWay},
    {S::unsettled, {E::operator_giveback}, kRefused},

    {S::asking, {E::partner_wants, E::superseded}, kNothingHere},
    {S::asking, {E::partner_vacant, E::partner_back}, "the partner's answer decides"},
    {S::asking,
     {E::all_running, E::some_running, E::none_running, E::durable, E::not_durable, E::fence_confirmed, E::fence_failed,
      E::fence_given_up, E::all_started, E::start_failed, E::all_stopped, E::stop_failed, E::resource_lost,
      E::bound_passed, E::giveback_due},
     kNotUnderWay},
    {S::asking, {E::operator_takeover, E::operator_giveback}, kRefused},

    {S::elsewhere, {E::partner_holds, E::partner_back, E::partner_answered}, "this is normal"},
    {S::elsewhere, {E::superseded, E::shutdown}, kNothingHere},
    {S::elsewhere,
     {E::all_running, E::some_running, E::none_running, E::durable, E::not_durable, E::fence_confirmed, E::fence_failed,
      E::fence_given_up, E::all_started, E::start_failed, E::all_stopped, E::stop_failed, E::resource_lost,
      E::bound_passed, E::giveback_due},
     kNotUnderWay},
    {S::elsewhere, {E::operator_giveback}, kRefused},

    {S::requesting, {E::partner_holds, E::partner_vacant, E::partner_back, E::partner_answered}, "the release decides"},
    {S::requesting, {E::partner_wants, E::superseded}, kNothingHere},
    {S::requesting,
     {E::all_running, E::some_running, E::none_running, E::durable, E::not_durable, E::fence_confirmed, E::fence_failed,
      E::fence_given_up, E::all_started, E::start_failed, E::all_stopped, E::stop_failed, E::resource_lost,
      E::giveback_due},
     kNotUnderWay},
    {S::requesting, {E::operator_takeover, E::operator_giveback}, kRefused},

    {S::claiming,
     {E::partner_holds, E::partner_vacant, E::partner_released, E::partner_wants, E::partner_answered, E::partner_down,
      E::superseded},
     kLevel},
    {S::claiming,
     {E::all_running, E::some_running, E::none_running, E::fence_confirmed, E::fence_failed, E::fence_given_up,
      E::all_started, E::start_failed, E::all_stopped, E::stop_failed, E::resource_lost, E::bound_passed,
      E::giveback_due},
     kNotUnderWay},
    {S::claiming, {E::operator_takeover, E::operator_force, E::operator_giveback}, kRefused},
    {S::claiming, {E::shutdown}, kFinishes},

    {S::fencing,
     {E::partner_holds, E::partner_vacant, E::partner_released, E::partner_wants, E::partner_answered, E::partner_down,
      E::superseded},
     "the result of fencing decides"},
    {S::fencing,
     {E::all_running, E::some_running, E::none_running, E::durable, E::not_durable, E::all_started, E::start_failed,
      E::all_stopped, E::stop_failed, E::resource_lost, E::bound_passed, E::giveback_due},
     kNotUnderWay},
    {S::fencing, {E::operator_takeover, E::operator_force, E::operator_giveback}, kRefused},
    {S::fencing, {E::shutdown}, kFinishes},

    {S::acquiring,
     {E::partner_holds, E::partner_vacant, E::partner_released, E::partner_wants, E::partner_answered, E::partner_down,
      E::partner_back, E::superseded},
     kLevel},
    {S::acquiring,
     {E::all_running, E::some_running, E::none_running, E::fence_confirmed, E::fence_failed, E::fence_given_up,
      E::all_started, E::start_failed, E::all_stopped, E::stop_failed, E::resource_lost, E::bound_passed,
      E::giveback_due},
     kNotUnderWay},
    {S::acquiring, {E::operator_takeover, E::operator_force, E::operator_giveback}, kRefused},
    {S::acquiring, {E::shutdown}, kFinishes},

    {S::starting,
     {E::partner_holds, E::partner_vacant, E::partner_released, E::partner_wants, E::partner_answered, E::partner_down,
      E::partner_back},
     kLevel},
    {S::starting,
     {E::all_running, E::some_running, E::none_running, E::durable, E::not_durable, E::fence_confirmed, E::fence_failed,
      E::fence_given_up, E::all_stopped, E::stop_failed, E::resource_lost, E::bound_passed, E::giveback_due},
     kNotUnderWay},
    {S::starting, {E::operator_takeover, E::operator_force}, kRefused},

    {S::serving,
     {E::partner_holds, E::partner_vacant, E::partner_released, E::partner_answered, E::partner_down, E::partner_back},
     "this node already holds the pool"},
    {S::serving,
     {E::all_running, E::some_running, E::none_running, E::durable, E::not_durable, E::fence_confirmed, E::fence_failed,
      E::fence_given_up, E::all_started, E::start_failed, E::all_stopped, E::stop_failed, E::bound_passed},
     kNotUnderWay},
    {S::serving, {E::operator_takeover, E::operator_force}, kRefused},

    {S::stopping,
     {E::partner_holds, E::partner_vacant, E::partner_released, E::partner_wants, E::partner_answered, E::partner_down,
      E::partner_back, E::superseded},
     kLevel},
    {S::stopping,
     {E::all_running, E::some_running, E::none_running, E::durable, E::not_durable, E::fence_confirmed, E::fence_failed,
      E::fence_given_up, E::all_started, E::start_failed, E::resource_lost, E::bound_passed, E::giveback_due},
     kNotUnderWay},
    {S::stopping, {E::operator_takeover, E::operator_force, E::operator_giveback}, kRefused},
    {S::stopping, {E::shutdown}, kFinishes},

    {S::releasing,
     {E::partner_holds, E::partner_vacant, E::partner_released, E::partner_wants, E::partner_answered, E::partner_down,
      E::partner_back, E::superseded},
     kLevel},
    {S::releasing,
     {E::all_running, E::some_running, E::none_running, E::fence_confirmed, E::fence_failed, E::fence_given_up,
      E::all_started, E::start_failed, E::all_stopped, E::stop_failed, E::resource_lost, E::bound_passed,
      E::giveback_due, E::operator_takeover, E::operator_force, E::operator_giveback, E::shutdown},
     kNotUnderWay},

    {S::released,
     {E::partner_vacant, E::partner_wants, E::partner_answered, E::partner_back, E::superseded, E::shutdown},
     kNothingHere},
    {S::released,
     {E::all_running, E::some_running, E::none_running, E::durable, E::not_durable, E::fence_confirmed, E::fence_failed,
      E::fence_given_up, E::all_started, E::start_failed, E::all_stopped, E::stop_failed, E::resource_lost,
      E::giveback_due},
     kNotUnderWay},
    {S::released, {E::operator_giveback}, kRefused},

    {S::failed,
     {E::partner_holds, E::partner_vacant, E::partner_released, E::partner_wants, E::partner_answered, E::partner_down,
      E::partner_back, E::giveback_due, E::shutdown, E::bound_passed},
     kStopFirst},
    {S::failed,
     {E::all_running, E::some_running, E::none_running, E::durable, E::not_durable, E::fence_confirmed, E::fence_failed,
      E::fence_given_up, E::all_started, E::start_failed, E::all_stopped, E::stop_failed, E::resource_lost,
      E::operator_force},
     kNotUnderWay},
};

// Events that follow from a lasting condition and have rows in few states. Every other state ignores them.
constexpr std::array kRecoveryEvents{E::retry_stop,   E::roll_back,     E::evacuate, E::partner_stuck, E::partner_able,
                                     E::network_lost, E::operator_stop, E::standby,  E::copy_lost,     E::still_owned};

bool has_row(S state, E event) {
  return std::ranges::any_of(kTransitions,
                             [=](const Transition& row) { return row.from == state && row.event == event; });
}

}  // namespace

std::span<const Transition> transitions() { return kTransitions; }

std::span<const Ignored> ignored_events() {
  static const std::vector<Ignored> list = [] {
    std::vector<Ignored> flat;
    for (const IgnoredGroup& group : kIgnored) {
      for (const E event : group.events) flat.push_back({group.state, event, group.why});
    }
    for (std::uint8_t state = 0; state < kPoolStates; ++state) {
      for (const E event : kRecoveryEvents) {
        if (!has_row(S{state}, event))
          flat.push_back({S{state}, event, "the condition is evaluated again in the next state"});
      }
    }
    return flat;
  }();
  return list;
}

std::string_view text_of(PoolState state) {
  switch (state) {
    case S::probing:
      return "probing";
    case S::unsettled:
      return "unsettled";
    case S::asking:
      return "asking";
    case S::elsewhere:
      return "elsewhere";
    case S::requesting:
      return "requesting";
    case S::claiming:
      return "claiming";
    case S::fencing:
      return "fencing";
    case S::acquiring:
      return "acquiring";
    case S::starting:
      return "starting";
    case S::serving:
      return "serving";
    case S::stopping:
      return "stopping";
    case S::releasing:
      return "releasing";
    case S::released:
      return "released";
    case S::failed:
      return "failed";
  }
  return "unknown";
}

std::string_view text_of(PoolEvent event) {
  switch (event) {
    case E::all_running:
      return "all-running";
    case E::some_running:
      return "some-running";
    case E::none_running:
      return "none-running";
    case E::partner_holds:
      return "partner-holds";
    case E::partner_vacant:
      return "partner-vacant";
    case E::partner_released:
      return "partner-released";
    case E::partner_wants:
      return "partner-wants";
    case E::partner_answered:
      return "partner-answered";
    case E::partner_vetoes:
      return "partner-vetoes";
    case E::superseded:
      return "superseded";
    case E::partner_down:
      return "partner-down";
    case E::partner_rebooted:
      return "partner-rebooted";
    case E::reboot_proved:
      return "reboot-proved";
    case E::poisoned:
      return "poisoned";
    case E::partner_back:
      return "partner-back";
    case E::durable:
      return "durable";
    case E::not_durable:
      return "not-durable";
    case E::fence_confirmed:
      return event_kind::kFenceConfirmed;
    case E::fence_failed:
      return event_kind::kFenceFailed;
    case E::fence_given_up:
      return "fence-given-up";
    case E::all_started:
      return "all-started";
    case E::start_failed:
      return "start-failed";
    case E::all_stopped:
      return "all-stopped";
    case E::stop_failed:
      return "stop-failed";
    case E::resource_lost:
      return "resource-lost";
    case E::lease_lost:
      return "lease-lost";
    case E::lease_expired:
      return "lease-expired";
    case E::bound_passed:
      return "bound-passed";
    case E::giveback_due:
      return "giveback-due";
    case E::operator_takeover:
      return "operator-takeover";
    case E::operator_force:
      return "operator-force";
    case E::operator_giveback:
      return "operator-giveback";
    case E::cluster_order:
      return "cluster-order";
    case E::cluster_vouches:
      return "cluster-vouches";
    case E::cluster_demote:
      return "cluster-demote";
    case E::shutdown:
      return "shutdown";
    case E::retry_stop:
      return "retry-stop";
    case E::roll_back:
      return "roll-back";
    case E::evacuate:
      return "evacuate";
    case E::partner_stuck:
      return "partner-stuck";
    case E::partner_able:
      return "partner-able";
    case E::network_lost:
      return "network-lost";
    case E::operator_stop:
      return "operator-stop";
    case E::standby:
      return "standby";
    case E::copy_lost:
      return "copy-lost";
    case E::still_owned:
      return "still-owned";
  }
  return "unknown";
}

std::string_view text_of(Guard guard) {
  switch (guard) {
    case G::always:
      return "always";
    case G::held_here:
      return "held here";
    case G::offered_here:
      return "offered here";
    case G::partners_by_record:
      return "the partner's by the record";
    case G::runs_above:
      return "the partner runs it at a higher epoch";
    case G::home_or_owner_here:
      return "home or owner here";
    case G::owner_here:
      return "owner here";
    case G::may_take:
      return "may take";
    case G::automatic_may_take:
      return "automatic and may take";
    case G::partner_alive:
      return "partner alive";
    case G::hands_over:
      return "hands over";
    case G::was_superseded:
      return "was superseded";
    case G::was_stray:
      return "was stray";
    case G::was_poisoned:
      return "was poisoned";
    case G::by_partner:
      return "by the partner itself";
    case G::lease_awaited:
      return "lease awaited";
    case G::lease_may_return:
      return "its lease may return";
    case G::give_back_home:
      return "this node's again";
    case G::taker_is_deaf:
      return "the partner is not heard";
    case G::taker_in_standby:
      return "the partner is in standby";
    case G::clusters_held:
      return "held here, and the cluster decides";
    case G::cluster_decides:
      return "the cluster decides";
    case G::clusters_to_give:
      return "the cluster wants it there";
    case G::may_claim:
      return "may claim";
    case G::partner_proven_down:
      return "the partner is proven down";
    case G::retries_here:
      return "retries here";
    case G::retry_awaited:
      return "retry awaited";
    case G::stop_wanted:
      return "stop wanted";
    case G::held_but_stopped:
      return "held but stopped";
    case G::was_stopped:
      return "was stopped";
    case G::held_back:
      return "held back";
  }
  return "unknown";
}

}  // namespace hapair::agent
