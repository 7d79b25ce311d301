if(HAPAIR_SANITIZER STREQUAL "tsan")  # one thread each
  set(unless_threads EXCLUDE_FROM_ALL)
endif()
foreach(folder core base/os base/state base/events storage types types/address types/drbd config rules
               proof/fencing proof/gate proof/mailbox proof/corosync proof/pacemaker
               health/reachability health/readiness health/holds health/alerts health/metrics health history
               daemon/resources daemon/control daemon/relay daemon tools/iscsi)
  add_subdirectory(${folder})
endforeach()
foreach(folder types/reservation tools/client tools/render tools/history tools/drills tools/cli)
  add_subdirectory(${folder} ${unless_threads})
endforeach()
# It has threads, but those of Debian's libmicrohttpd, whose locks ThreadSanitizer does not see.
if(HAPAIR_DASHBOARD)
  add_subdirectory(tools/dashboard ${unless_threads})
endif()
