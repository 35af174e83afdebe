tenure_library(authority
  SOURCES kernel/certainty.cc kernel/generation.cc kernel/lease_kernel.cc kernel/lease_record.cc
          kernel/observation.cc kernel/own_writes.cc kernel/promised_validity.cc
          kernel/silence.cc kernel/timing.cc kernel/work_registry.cc
          policy/demand.cc policy/diagnostics.cc policy/holder_return.cc
          policy/lease_queue.cc policy/notes.cc
          policy/pacer.cc policy/policies.cc policy/queue_text.cc
          policy/regular_use.cc policy/revisions_text.cc policy/run_recorder.cc policy/trials.cc
          policy/retry_schedule.cc policy/revision_memory.cc policy/term_verdict.cc
          policy/turns.cc policy/warnings.cc policy/watch_health.cc policy/watch_policy.cc
          application_inputs.cc first_format.cc last_run.cc lease_authority.cc
          lease_set.cc output.cc
          renewal_schedule.cc rollout.cc run_id.cc run_id_checks.cc server_inputs.cc
  DEPS tenure::base)
