# Each runs `hapair` on files of this folder.
foreach(name agents backup_jobs catalog check client_guides defaults docs drbd_conflict init misread recipe_output recipes reload schema)
  add_test(NAME config.${name} COMMAND /usr/bin/python3 -B -E ${CMAKE_CURRENT_SOURCE_DIR}/${name}_test.py ${PROJECT_BINARY_DIR})
  set_tests_properties(config.${name} PROPERTIES LABELS config SKIP_RETURN_CODE 77 TIMEOUT 300)
endforeach()
