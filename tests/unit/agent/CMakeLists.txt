if(NOT threads_only)
  foreach(folder core config storage types types/example types/reservation proof/corosync proof/gate
                 health/metrics history tools/render tools/cli tools/drills)
    add_subdirectory(${folder})
  endforeach()
  if(HAPAIR_DASHBOARD)
    add_subdirectory(tools/dashboard)
  endif()
endif()
foreach(folder base/os base/state base/events proof/mailbox proof/pacemaker proof/fencing health/alerts daemon/resources
               daemon/control daemon)
  add_subdirectory(${folder})
endforeach()
