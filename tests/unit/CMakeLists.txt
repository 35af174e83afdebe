foreach(folder base os yaml cron authority group status work http coordinator access kube report server telemetry exec
               config fence probe daemon check inject cli api_server planning drill verbs)
  add_subdirectory(${folder})
endforeach()
