# The local HTTP API of a Tenure sidecar, for people in docs/reference/http-api.md.
# tests/integration/test_http_api.py holds both against a running sidecar.
openapi: 3.0.3
info:
  title: Tenure sidecar
  version: v1
  license: {name: Apache-2.0, url: 'https://www.apache.org/licenses/LICENSE-2.0'}
  description: |
    What an application, a wrapper, a kubelet and Prometheus ask a sidecar.
    Answers are text by default; `Accept: application/json` gives JSON.
    An answer is true at the moment it is given. Ask again before each write.
servers:
- url: http://127.0.0.1:7421
  description: |
    The status port. The status socket, /run/tenure/tenure.sock, also serves /v1/locks
    and is the better choice.
paths:
  /v1/generation:
    get:
      operationId: generation
      x-tenure-listeners: [status, control]
      summary: The generation to attach to a write, if the lease is held.
      parameters:
      - {$ref: '#/components/parameters/lease'}
      - {$ref: '#/components/parameters/keptRun'}
      - {$ref: '#/components/parameters/keptBy'}
      - {$ref: '#/components/parameters/waitsFor'}
      - {$ref: '#/components/parameters/urgent'}
      - {$ref: '#/components/parameters/healthy'}
      - {$ref: '#/components/parameters/startLimit'}
      - {$ref: '#/components/parameters/validity'}
      - {$ref: '#/components/parameters/work'}
      - {$ref: '#/components/parameters/look'}
      responses:
        '200': {$ref: '#/components/responses/Held'}
        '400': {$ref: '#/components/responses/WrongParameter'}
        '404': {$ref: '#/components/responses/UnknownLease'}
        '409': {$ref: '#/components/responses/Standby'}
        '503': {$ref: '#/components/responses/Uncertain'}
        default: {$ref: '#/components/responses/Refused'}
  /v1/status:
    get:
      operationId: status
      x-tenure-listeners: [status, control]
      summary: All that the sidecar knows of its leases. 200 in every state.
      parameters:
      - {$ref: '#/components/parameters/lease'}
      - {$ref: '#/components/parameters/keptRun'}
      - {$ref: '#/components/parameters/keptBy'}
      - {$ref: '#/components/parameters/waitsFor'}
      - {$ref: '#/components/parameters/urgent'}
      - {$ref: '#/components/parameters/healthy'}
      - {$ref: '#/components/parameters/startLimit'}
      responses:
        '200':
          description: |
            One document. From a sidecar with several leases, and no `lease` in the
            query, a list of them.
          content:
            application/json:
              schema:
                oneOf:
                - {$ref: '#/components/schemas/Status'}
                - {$ref: '#/components/schemas/StatusList'}
        '400': {$ref: '#/components/responses/WrongParameter'}
        '404': {$ref: '#/components/responses/UnknownLease'}
        default: {$ref: '#/components/responses/Refused'}
  /v1/check:
    get:
      operationId: check
      x-tenure-listeners: [status, control]
      summary: Whether this generation is still held.
      parameters:
      - {$ref: '#/components/parameters/lease'}
      - {$ref: '#/components/parameters/generation'}
      - {$ref: '#/components/parameters/validity'}
      - {$ref: '#/components/parameters/work'}
      - {$ref: '#/components/parameters/look'}
      - name: fresh
        in: query
        description: |
          `true`: ask the API server first. At most once a second; others wait and get
          the same answer.
        schema: {type: boolean, default: false}
      responses:
        '200': {$ref: '#/components/responses/Held'}
        '400': {$ref: '#/components/responses/WrongParameter'}
        '404': {$ref: '#/components/responses/UnknownLease'}
        '409':
          description: Another generation is held, or none.
          content:
            text/plain: {schema: {type: string}}
            application/json: {schema: {$ref: '#/components/schemas/Error'}}
        '503':
          description: The sidecar cannot tell, or the API server did not answer in time.
          content:
            text/plain: {schema: {type: string}}
            application/json: {schema: {$ref: '#/components/schemas/Error'}}
        default: {$ref: '#/components/responses/Refused'}
  /v1/watch:
    get:
      operationId: watch
      x-tenure-listeners: [status, control]
      summary: An event at once, and one at each change. Ask again before you rely on one.
      parameters:
      - {$ref: '#/components/parameters/lease'}
      responses:
        '200':
          description: |
            Server-sent events named `status`, each with one Status as its data. A line
            with a colon alone comes after 15 s of silence.
          content:
            text/event-stream: {schema: {$ref: '#/components/schemas/Status'}}
        '400': {$ref: '#/components/responses/WrongParameter'}
        '404': {$ref: '#/components/responses/UnknownLease'}
        '503':
          description: Too many are watching here (32 on each listener).
          content:
            text/plain: {schema: {type: string}}
            application/json: {schema: {$ref: '#/components/schemas/Error'}}
        default: {$ref: '#/components/responses/Refused'}
  /v1/term:
    post:
      operationId: term
      tags: [grants]
      x-tenure-listeners: [status, control]
      summary: Wait for the lease, and open a term or a run under it.
      parameters:
      - {$ref: '#/components/parameters/lease'}
      - {$ref: '#/components/parameters/acquireWait'}
      - {$ref: '#/components/parameters/bind'}
      - {$ref: '#/components/parameters/run'}
      - name: Tenure-Wait
        in: header
        description: The caller asks again after `wait`, so that is not its timeout.
        schema: {type: string, enum: [repeated]}
      - &lapse
        name: Tenure-Lapse
        in: header
        description: |
          With `yes`, a bound grant expires after one lease duration without a query; a term only if
          another pod wants the lease. With `unconfirmed`, that applies until its first query.
          With either, an attempt of a scheduled job counts only from its first query.
        schema: {type: string, enum: ['yes', unconfirmed]}
      responses:
        '200': {$ref: '#/components/responses/Granted'}
        '400': {$ref: '#/components/responses/NotGranted'}
        '403': {$ref: '#/components/responses/NotGranted'}
        '404': {$ref: '#/components/responses/NotGranted'}
        '409': {$ref: '#/components/responses/NotGranted'}
        '503': {$ref: '#/components/responses/NotGranted'}
        default: {$ref: '#/components/responses/Refused'}
  /v1/grant:
    get:
      operationId: grant
      tags: [grants]
      x-tenure-listeners: [status, control]
      summary: The generation of a grant, if it lasts. Keeps the grant alive.
      parameters:
      - {$ref: '#/components/parameters/grant'}
      - {$ref: '#/components/parameters/queryWait'}
      responses:
        '200': {$ref: '#/components/responses/Granted'}
        '400': {$ref: '#/components/responses/NotGranted'}
        '409': {$ref: '#/components/responses/NotGranted'}
        '503': {$ref: '#/components/responses/NotGranted'}
        default: {$ref: '#/components/responses/Refused'}
  /v1/unlock:
    post:
      operationId: unlock
      tags: [grants]
      x-tenure-listeners: [status, control]
      summary: Report that the work under a grant has stopped.
      parameters:
      - {$ref: '#/components/parameters/grant'}
      - name: code
        in: query
        description: |
          The exit code of the work. 0 records a run as done, and any other code ends a lock's
          holdAtLeast time. Without it, neither happens.
        schema: {type: integer, minimum: 0, maximum: 255}
      - name: release
        in: query
        description: After a term, a waiting pod gets the lease at once instead of after some seconds.
        schema: {type: boolean}
      - {name: error, in: query, description: The type of a scheduled job's error., schema: {type: string}}
      - {name: withdraw, in: query, description: The work of a scheduled job never began., schema: {type: boolean}}
      responses:
        '200':
          description: The grant has ended, now or earlier.
          content:
            application/json: {schema: {$ref: '#/components/schemas/GrantEnd'}}
        '400': {$ref: '#/components/responses/NotGranted'}
        '409': {$ref: '#/components/responses/NotGranted'}
        '503': {$ref: '#/components/responses/NotGranted'}
        default: {$ref: '#/components/responses/Refused'}
  /v1/lock:
    post:
      operationId: lock
      tags: [grants, groups]
      x-tenure-listeners: [control]
      summary: Take a lock by name.
      parameters:
      - &key
        name: key
        in: query
        required: true
        description: 1 to 512 bytes of UTF-8, compared exactly.
        schema: {type: string}
      - &holdAtLeast
        name: holdAtLeast
        in: query
        description: Nobody else gets the lock for this long, 366 days at most.
        schema: {type: string, default: '0'}
      - &holdAtMost
        name: holdAtMost
        in: query
        description: The same, but it ends when the caller unlocks or disconnects.
        schema: {type: string, default: '0'}
      - name: Tenure-Hold
        in: header
        description: holdAtLeast applies only after an unlock with the code 0.
        schema: {type: string, enum: [success]}
      - {$ref: '#/components/parameters/acquireWait'}
      - {$ref: '#/components/parameters/bind'}
      responses:
        '200': {$ref: '#/components/responses/Granted'}
        '400': {$ref: '#/components/responses/NotGranted'}
        '404': {$ref: '#/components/responses/NotGranted'}
        '409': {$ref: '#/components/responses/NotGranted'}
        '503': {$ref: '#/components/responses/NotGranted'}
        default: {$ref: '#/components/responses/Refused'}
  /v1/once:
    post:
      operationId: once
      tags: [grants, groups]
      x-tenure-listeners: [control]
      summary: Take a lock for a run, unless the run is recorded as done for that key.
      parameters:
      - *key
      - {name: run, in: query, required: true, description: The run id., schema: {type: string}}
      - name: Tenure-Key
        in: header
        description: No variable is part of the key, so it may have any name.
        schema: {type: string, enum: [constant]}
      - *lapse
      - {$ref: '#/components/parameters/acquireWait'}
      - {$ref: '#/components/parameters/bind'}
      responses:
        '200': {$ref: '#/components/responses/Granted'}
        '400': {$ref: '#/components/responses/NotGranted'}
        '404': {$ref: '#/components/responses/NotGranted'}
        '409': {$ref: '#/components/responses/NotGranted'}
        '503': {$ref: '#/components/responses/NotGranted'}
        default: {$ref: '#/components/responses/Refused'}
  /v1/schedule:
    post:
      operationId: schedule
      tags: [grants, groups]
      x-tenure-listeners: [control]
      summary: Declare a schedule, and wait until this caller is to run an attempt.
      parameters:
      - *key
      - {name: schedule, in: query, required: true, description: A cron expression., schema: {type: string}}
      - {name: timeZone, in: query, description: An IANA name., schema: {type: string, default: UTC}}
      - {name: startDeadline, in: query, description: 'A duration, or none.', schema: {type: string, default: 1h}}
      - {name: retries, in: query, description: After a failure., schema: {type: integer, minimum: 0, maximum: 100, default: 0}}
      - {name: resumes, in: query, description: After an interruption., schema: {type: integer, minimum: 0, maximum: 100, default: 5}}
      - {name: retryPause, in: query, description: It doubles for each attempt., schema: {type: string, default: 30s}}
      - {name: maxRuntime, in: query, description: 'A duration, or none.', schema: {type: string, default: none}}
      - {name: overdueAfter, in: query, description: 'By default 1h, plus a longer maxRuntime.', schema: {type: string}}
      - {name: error, in: query, description: 'The type of an error that keeps the caller from working. It gets 409, and a new job is listed as failing.', schema: {type: string}}
      - *lapse
      - {$ref: '#/components/parameters/bind'}
      responses:
        '200': {$ref: '#/components/responses/Granted'}
        '400': {$ref: '#/components/responses/NotGranted'}
        '404': {$ref: '#/components/responses/NotGranted'}
        '409': {$ref: '#/components/responses/NotGranted'}
        '503': {$ref: '#/components/responses/NotGranted'}
        default: {$ref: '#/components/responses/Refused'}
  /v1/hold:
    post:
      operationId: hold
      tags: [grants, groups]
      x-tenure-listeners: [control]
      summary: Replace both limits of a lock, counted from the request.
      parameters:
      - {$ref: '#/components/parameters/grant'}
      - *holdAtLeast
      - *holdAtMost
      responses:
        '200':
          description: The limits are stored.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Empty'}}
        '400': {$ref: '#/components/responses/NotGranted'}
        '404': {$ref: '#/components/responses/NotGranted'}
        '409': {$ref: '#/components/responses/NotGranted'}
        '503': {$ref: '#/components/responses/NotGranted'}
        default: {$ref: '#/components/responses/Refused'}
  /v1/result:
    post:
      operationId: result
      tags: [grants, groups]
      x-tenure-listeners: [control]
      summary: Report that a shard's work has ended without being told to stop, or the state of a worker's trial.
      parameters:
      - {$ref: '#/components/parameters/grant'}
      - name: code
        in: query
        required: true
        description: The exit code of the work. Ignored with `trial`.
        schema: {type: integer, minimum: 0, maximum: 255}
      - name: trial
        in: query
        description: With a worker's grant, the state of its trial. `unready` means that it is unproven and past its timeout.
        schema: {type: string, enum: [pending, proven, unready]}
      responses:
        '200':
          description: The result is counted.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Empty'}}
        '400': {$ref: '#/components/responses/NotGranted'}
        '404': {$ref: '#/components/responses/NotGranted'}
        '409': {$ref: '#/components/responses/NotGranted'}
        default: {$ref: '#/components/responses/Refused'}
  /v1/join:
    post:
      operationId: join
      tags: [grants, groups]
      x-tenure-listeners: [control]
      summary: Become this pod's worker for shards.
      parameters:
      - name: shards
        in: query
        required: true
        description: How many shards the group has.
        schema: {type: integer, minimum: 1, maximum: 1024}
      - {$ref: '#/components/parameters/acquireWait'}
      - {$ref: '#/components/parameters/bind'}
      responses:
        '200': {$ref: '#/components/responses/Granted'}
        '400': {$ref: '#/components/responses/NotGranted'}
        '404': {$ref: '#/components/responses/NotGranted'}
        '409': {$ref: '#/components/responses/NotGranted'}
        '503': {$ref: '#/components/responses/NotGranted'}
        default: {$ref: '#/components/responses/Refused'}
  /v1/shards:
    get:
      operationId: shards
      tags: [grants, groups]
      x-tenure-listeners: [control]
      summary: A worker's shards. Keeps them all alive.
      parameters:
      - {$ref: '#/components/parameters/grant'}
      - {$ref: '#/components/parameters/queryWait'}
      responses:
        '200':
          description: The worker lasts.
          content:
            application/json: {schema: {$ref: '#/components/schemas/WorkerShards'}}
        '400': {$ref: '#/components/responses/NotGranted'}
        '404': {$ref: '#/components/responses/NotGranted'}
        '409': {$ref: '#/components/responses/NotGranted'}
        '503': {$ref: '#/components/responses/NotGranted'}
        default: {$ref: '#/components/responses/Refused'}
  /v1/stopping:
    post:
      operationId: stopping
      x-tenure-listeners: [status, control]
      summary: Report that the pod is stopping. The status port does not serve it.
      description: |
        With --await-decision, other Jobs then wait for this pod instead of skipping their
        work. The pod keeps its lease.
      responses:
        '200':
          description: Noted.
          content:
            text/plain: {schema: {type: string}}
            application/json: {schema: {$ref: '#/components/schemas/Stopping'}}
        default: {$ref: '#/components/responses/Refused'}
  /v1/embedded:
    get:
      operationId: embedded
      x-tenure-listeners: [status, control]
      summary: Where the API server of a sidecar with --embedded listens, on 127.0.0.1.
      responses:
        '200':
          description: Its port, and the sidecar's namespace.
          content:
            application/json: {schema: {$ref: '#/components/schemas/Embedded'}}
        default: {$ref: '#/components/responses/Refused'}
  /v1/locks:
    get:
      operationId: locks
      tags: [grants, groups]
      x-tenure-listeners: [status, control]
      summary: The records of the group, for inspection. The status port does not serve it.
      responses:
        '200':
          description: What this sidecar sees of its group.
          content:
            application/json: {schema: {$ref: '#/components/schemas/GroupView'}}
        '400': {$ref: '#/components/responses/NotGranted'}
        '404': {$ref: '#/components/responses/NotGranted'}
        default: {$ref: '#/components/responses/Refused'}
  /v1/work:
    servers: &control
    - url: http://localhost
      description: The control socket, /run/tenure-control/control.sock.
    post:
      operationId: work
      x-tenure-listeners: [control]
      summary: Register work. The lease is not released until it is done.
      parameters:
      - name: alone
        in: query
        description: Refuse with 503 while other work is registered.
        schema: {type: boolean, default: false}
      - {$ref: '#/components/parameters/lease'}
      - {$ref: '#/components/parameters/generation'}
      - {$ref: '#/components/parameters/run'}
      - {$ref: '#/components/parameters/by'}
      requestBody: {$ref: '#/components/requestBodies/Work'}
      responses: &controlResponses
        '200': {$ref: '#/components/responses/Done'}
        '400': {$ref: '#/components/responses/WrongParameter'}
        '404': {$ref: '#/components/responses/UnknownLease'}
        '409': {$ref: '#/components/responses/Conflict'}
        '503': {$ref: '#/components/responses/NotNow'}
        default: {$ref: '#/components/responses/Refused'}
  /v1/done:
    servers: *control
    post:
      operationId: done
      x-tenure-listeners: [control]
      summary: Report that registered work has ended. Once for each `work`.
      parameters:
      - {$ref: '#/components/parameters/lease'}
      - {$ref: '#/components/parameters/generation'}
      - {$ref: '#/components/parameters/run'}
      - {$ref: '#/components/parameters/by'}
      - {$ref: '#/components/parameters/healthy'}
      - {$ref: '#/components/parameters/startLimit'}
      - name: failed
        in: query
        description: |
          `true`: the work failed by itself. If another pod needs the lease, it gets it.
        schema: {type: boolean, default: false}
      - name: code
        in: query
        description: The exit code of the work, for `tenure runs`. If left out, 1 with `failed`, else 0.
        schema: {type: integer, minimum: 0, maximum: 255}
      requestBody: {$ref: '#/components/requestBodies/Work'}
      responses: *controlResponses
  /v1/release:
    servers: *control
    post:
      operationId: release
      x-tenure-listeners: [control]
      summary: Give the lease to whoever waits. Stop your work first.
      parameters:
      - {$ref: '#/components/parameters/lease'}
      - {$ref: '#/components/parameters/generation'}
      requestBody: {$ref: '#/components/requestBodies/Generation'}
      responses: *controlResponses
  /v1/run:
    servers: *control
    post:
      operationId: run
      x-tenure-listeners: [control]
      summary: Record on the Lease that a run is done, as `tenure exec --once` does.
      parameters:
      - {$ref: '#/components/parameters/lease'}
      - {$ref: '#/components/parameters/generation'}
      - {$ref: '#/components/parameters/run'}
      - name: again
        in: query
        description: Record it also if it is recorded already.
        schema: {type: boolean, default: false}
      requestBody: {$ref: '#/components/requestBodies/Run'}
      responses: *controlResponses
  /v1/floor:
    servers: *control
    post:
      operationId: floor
      x-tenure-listeners: [control]
      summary: Report the highest generation that your store has accepted.
      parameters:
      - {$ref: '#/components/parameters/lease'}
      - name: floor
        in: query
        description: |
          Later generations are above it. If the running term is not, it ends, and the
          sidecar takes the lease again. From 0 to 9007199254740990.
        schema: {type: string, pattern: '^(0|[1-9][0-9]*)$'}
      requestBody:
        required: false
        content:
          application/json:
            schema:
              type: object
              properties:
                floor: {$ref: '#/components/schemas/Decimal'}
      responses:
        '200': {$ref: '#/components/responses/Done'}
        '400': {$ref: '#/components/responses/WrongParameter'}
        '404': {$ref: '#/components/responses/UnknownLease'}
        '503': {$ref: '#/components/responses/NotNow'}
        default: {$ref: '#/components/responses/Refused'}
  /startupz:
    servers: &probe
    - url: http://{address}:7422
      description: The probe port, on the pod's address.
      variables: {address: {default: 127.0.0.1}}
    get:
      operationId: startupz
      x-tenure-listeners: [probe]
      summary: Whether the API server has answered once for each lease.
      responses:
        '200':
          description: Yes.
          content:
            text/plain: {schema: {type: string}}
            application/json: {schema: {$ref: '#/components/schemas/Started'}}
        '503': {$ref: '#/components/responses/ProbeFailed'}
        default: {$ref: '#/components/responses/Refused'}
  /decidedz:
    servers: *probe
    get:
      operationId: decidedz
      x-tenure-listeners: [probe]
      summary: Whether the pod's containers may start. Fails only with --await-decision.
      responses:
        '200':
          description: Yes.
          content:
            text/plain: {schema: {type: string}}
            application/json: {schema: {$ref: '#/components/schemas/Decided'}}
        '503': {$ref: '#/components/responses/ProbeFailed'}
        default: {$ref: '#/components/responses/Refused'}
  /livez:
    servers: *probe
    get:
      operationId: livez
      x-tenure-listeners: [probe]
      summary: Whether the sidecar makes progress. Does not depend on the API server.
      responses:
        '200':
          description: Yes.
          content:
            text/plain: {schema: {type: string}}
            application/json: {schema: {$ref: '#/components/schemas/Alive'}}
        '503': {$ref: '#/components/responses/ProbeFailed'}
        default: {$ref: '#/components/responses/Refused'}
  /readyz:
    servers: *probe
    get:
      operationId: readyz
      x-tenure-listeners: [probe]
      summary: Whether the pod is ready by --readiness-policy.
      responses:
        '200':
          description: Yes.
          content:
            text/plain: {schema: {type: string}}
            application/json: {schema: {$ref: '#/components/schemas/Ready'}}
        '503': {$ref: '#/components/responses/ProbeFailed'}
        default: {$ref: '#/components/responses/Refused'}
  /metrics:
    servers: *probe
    get:
      operationId: metrics
      x-tenure-listeners: [probe]
      summary: Metrics for Prometheus; docs/reference/metrics.md explains each.
      responses:
        '200':
          description: The metrics now.
          content:
            text/plain: {schema: {type: string}}
            application/openmetrics-text: {schema: {type: string}}
        default: {$ref: '#/components/responses/Refused'}
components:
  parameters:
    validity:
      name: Tenure-Validity-Ms
      in: header
      description: Limits remainingMs, and so the time that a hand-over waits for this response.
      schema: {type: integer, minimum: 1, maximum: 2147483647}
    look:
      name: Tenure-Look
      in: header
      description: Marks an inspection, which does not count as use of the lease.
      schema: {type: string, enum: ['yes']}
    work:
      name: Tenure-Work
      in: header
      description: TENURE_GENERATION, if the caller is part of a command under tenure exec.
      schema: {type: string}
    lease:
      name: lease
      in: query
      description: Which lease. Needed only if the sidecar has several.
      schema: {type: string}
    generation:
      name: generation
      in: query
      description: The generation that you were given. A POST may have it in its body.
      schema: {type: string, pattern: '^[1-9][0-9]*$'}
    run:
      name: run
      in: query
      description: The id of a run that is to happen once.
      schema: {type: string, maxLength: 253}
    by:
      name: by
      in: query
      description: |
        Who guards the work. A wrapper that names itself has to be heard of within each
        lease duration; work without a name counts until it is `done`.
      schema: {type: string, maxLength: 253}
    keptRun:
      name: run
      in: query
      description: On the control socket only. The run that the wrapper `by` carries out.
      schema: {type: string, maxLength: 253}
    keptBy:
      name: by
      in: query
      description: On the control socket only. The wrapper that asks, and so still runs.
      schema: {type: string, maxLength: 253}
    waitsFor:
      name: waitsFor
      in: query
      description: |
        On the control socket only. The run that the wrapper `by` wants to start. If the
        connection closes before it does, the sidecar records that the attempt gave up.
      schema: {type: string, maxLength: 253}
    urgent:
      name: urgent
      in: query
      description: |
        On the control socket only. The wrapper `by` has at most 5 s of its timeout left, so
        the sidecar leaves a free lease to other pods for only 0.5 s.
      schema: {type: boolean, default: false}
    healthy:
      name: healthy
      in: query
      description: |
        On the control socket only. The wrapper `by` takes part in trials, and says whether its
        command runs and is ready, or was ready when it ended.
      schema: {type: boolean}
    startLimit:
      name: startLimit
      in: query
      description: With `healthy`. From the command's start to the end of its startup probe or liveness delay, such as `2m`.
      schema: {type: string}
    grant:
      name: grant
      in: query
      required: true
      description: The id that came with the grant.
      schema: {type: string, maxLength: 64}
    acquireWait:
      name: wait
      in: query
      description: How long to wait, such as `30s`, or `forever`.
      schema: {type: string, default: '0'}
    queryWait:
      name: wait
      in: query
      description: Respond after a change or after this long, 2 s at most.
      schema: {type: string, default: '0'}
    bind:
      name: bind
      in: query
      description: Keep the connection open. Closing it counts as unlock.
      schema: {type: boolean, default: false}
  requestBodies:
    Generation:
      required: false
      content:
        application/json:
          schema:
            type: object
            properties:
              generation: {$ref: '#/components/schemas/Decimal'}
    Run:
      required: false
      content:
        application/json:
          schema:
            type: object
            properties:
              generation: {$ref: '#/components/schemas/Decimal'}
              run: {type: string}
    Work:
      required: false
      content:
        application/json:
          schema:
            type: object
            properties:
              generation: {$ref: '#/components/schemas/Decimal'}
              run: {type: string}
              by: {type: string}
  responses:
    Held:
      description: The lease is held. As text, the generation in decimal digits.
      content:
        text/plain: {schema: {type: string, pattern: '^[1-9][0-9]*$'}}
        application/json: {schema: {$ref: '#/components/schemas/Status'}}
    Standby:
      description: The lease is not held here. As text, who holds it.
      content:
        text/plain: {schema: {type: string}}
        application/json: {schema: {$ref: '#/components/schemas/Status'}}
    Uncertain:
      description: The sidecar cannot tell whether it holds the lease. Do not write.
      content:
        text/plain: {schema: {type: string}}
        application/json: {schema: {$ref: '#/components/schemas/Status'}}
    Done:
      description: It was done; the state after it.
      content:
        application/json: {schema: {$ref: '#/components/schemas/Authority'}}
    WrongParameter:
      description: A parameter is missing, unknown or malformed. The text says which.
      content: &error
        text/plain: {schema: {type: string}}
        application/json: {schema: {$ref: '#/components/schemas/Error'}}
    UnknownLease:
      description: The sidecar has no lease of that name, or the route is on another listener.
      content: *error
    Conflict:
      description: |
        The generation is not held, work is running, or there is nothing to end. Nothing
        was changed. The text says what to do.
      content: *error
    NotNow:
      description: |
        The sidecar is shutting down and accepts no new work, or it did not answer within 5 s;
        then the request may still take effect.
      content: *error
    Granted:
      description: The grant lasts.
      content:
        application/json: {schema: {$ref: '#/components/schemas/Grant'}}
    NotGranted:
      description: There is no grant, or the run was not recorded.
      content:
        application/json: {schema: {$ref: '#/components/schemas/GrantError'}}
    ProbeFailed:
      description: No; the text says why.
      content: *error
    Refused:
      description: The request itself is refused. The text says what is wrong with it.
      x-tenure-codes: [400, 403, 405, 408, 413, 417, 431, 505]
      content: *error
  schemas:
    Decimal:
      description: |
        A number in decimal digits, as text: some languages round large numbers. A
        request may have it as a number, too.
      type: string
      pattern: '^(0|[1-9][0-9]*)$'
    Error:
      type: object
      required: [error]
      properties:
        error: {type: string}
    Grant:
      type: object
      required: [grant, generation, holder, remainingMs, waitedMs, draining]
      properties:
        grant: {type: string, description: Its id.}
        generation: {$ref: '#/components/schemas/Decimal'}
        holder: {type: string, description: The holder to pass to a fence.}
        lease: {type: string, description: Of a term or run.}
        group: {type: string}
        namespace: {type: string, description: Of the group.}
        key: {type: string, description: Of a lock.}
        shard: {type: integer, description: Of a shard.}
        shards: {type: integer, description: 'Of a shard: the count.'}
        scheduledTime: {type: string, description: 'Of a scheduled job: its firing, in RFC 3339.'}
        attempt: {type: integer, description: 'Of a scheduled job, from 1.'}
        lastSuccess: {type: string, description: 'Of a scheduled job: the firing that last succeeded.'}
        remainingMs: &grantTimes
          type: object
          required: [toRenewBy, toValidUntil]
          properties:
            toRenewBy: {type: integer}
            toValidUntil: {type: integer}
        waitedMs:
          type: integer
          description: remainingMs counts from this long after the request was sent.
        draining: {type: boolean, description: 'Stop the work, then unlock.'}
    WorkerShards:
      type: object
      required: [grant, remainingMs, waitedMs, draining, shards]
      properties:
        spare: {type: boolean, description: 'The group has too few shards for this worker, and owes it no trial.'}
        trial: {type: string, enum: [pending, proven, unready], description: As last reported to /v1/result.}
        revisionProven: {type: boolean, description: Another worker of this revision is proven.}
        leaseDurationMs: {type: integer}
        trialTimeoutMs: {type: integer, description: '--trial-timeout, if it is given; 0 without trials.'}
        grant: {type: string}
        generation: {$ref: '#/components/schemas/Decimal'}
        holder: {type: string}
        group: {type: string}
        namespace: {type: string, description: Of the group.}
        remainingMs: *grantTimes
        waitedMs: {type: integer}
        draining: {type: boolean}
        shards: {type: array, items: {$ref: '#/components/schemas/Shard'}}
    Shard:
      type: object
      required: [shard, grant, generation, holder, draining]
      properties:
        shard: {type: integer}
        grant: {type: string}
        generation: {$ref: '#/components/schemas/Decimal'}
        holder: {type: string}
        draining: {type: boolean, description: 'Finish, then unlock its grant.'}
    GroupView:
      type: object
      required: [group, members, records, fresh, locks]
      properties:
        group: {type: string}
        namespace: {type: string, description: Of the group.}
        members: {type: integer}
        records: {type: integer}
        fresh: {type: boolean, description: The watch is on time.}
        locks: {type: array, maxItems: 1000, items: {$ref: '#/components/schemas/Record'}}
    Record:
      type: object
      required: [kind, key, holder, generation, since]
      properties:
        kind: {type: string, enum: [lock, wait, worker, shard]}
        key: {type: string}
        holder: {type: string}
        generation: {$ref: '#/components/schemas/Decimal'}
        since: {type: string}
    GrantEnd:
      type: object
      required: [unlocked]
      properties:
        unlocked: {type: boolean}
        recorded: {type: boolean, description: The Lease records the run as done.}
    GrantError:
      type: object
      required: [error]
      properties:
        error: {type: string}
        reason:
          type: string
          enum: [standby, uncertain, busy, done, limit, lease, lost, unrecorded, forbidden,
                 draining, group, repeated]
        recording: {type: boolean, description: The sidecar is still trying. Repeat the unlock.}
        holder: {type: string, description: The sidecar that has a busy lock.}
        holderSilentMs: {type: integer, description: Since its last observed renewal.}
        callerSilentMs: {type: integer, description: Since a holder in this pod last asked.}
        lapseMs: {type: integer, description: How long a dead holder's lock can last.}
        watched: {type: boolean, description: The holder's sidecar would see its death at once.}
        kept: {type: boolean, description: Hold-at-least is running.}
        keptUntil: {type: string, format: date-time, description: When that hold ends.}
        provisionalMs: {type: integer, description: The rest of a hold whose work has not ended.}
        endedAgoMs: {type: integer, description: Since the end of a run by key that is recorded as done.}
        proofMs: {type: integer, description: Until there is a verdict about a silent holder or waiter.}
    Empty:
      type: object
      properties: {}
    Started:
      type: object
      required: [started]
      properties:
        started: {type: boolean}
    Decided:
      type: object
      required: [decided]
      properties:
        decided: {type: boolean}
    Embedded:
      type: object
      additionalProperties: false
      required: [port, namespace]
      properties:
        port: {type: integer}
        namespace: {type: string}
    Stopping:
      type: object
      required: [stopping]
      properties:
        stopping: {type: boolean}
    Alive:
      type: object
      required: [alive]
      properties:
        alive: {type: boolean}
    Ready:
      type: object
      required: [ready]
      properties:
        ready: {type: boolean}
    StatusList:
      type: object
      required: [leases]
      properties:
        leases:
          type: array
          items: {$ref: '#/components/schemas/Status'}
    Authority:
      type: object
      required: [lease, certainty, remainingMs, draining, workRunning]
      properties:
        lease:
          type: string
          description: The Lease's name.
        certainty:
          type: string
          enum: [held, standby, uncertain]
          description: Whether this sidecar holds the lease.
        reason:
          type: string
          enum: [renewBy, clock, unsettled, silence]
          description: |
            Why it is uncertain; `silence` of a standby that has not heard from the API
            server for a lease duration.
        generation:
          allOf: [{$ref: '#/components/schemas/Decimal'}]
          description: Only while held. Attach it to every write.
        remainingMs:
          type: object
          description: Milliseconds from now. Count them from before you asked.
          required: [toRenewBy, toValidUntil]
          properties:
            toRenewBy:
              type: integer
              description: Until then you may work, if no renewal gets through.
            toValidUntil:
              type: integer
              description: After that another pod may hold the lease.
        draining:
          type: boolean
          description: The sidecar was told to end.
        workRunning:
          type: integer
          description: How many works are registered and not done.
        runsUnderWay:
          type: array
          items: {type: string}
          description: Ids of the runs that `tenure exec --once` is carrying out.
        runs:
          type: array
          items: {type: string}
          description: |
            What the Lease records of `tenure exec --once`, the newest first: id, end, pod and
            exit code, with blanks between. The last line may be `earlier` and
            hashes: of runs that were done before those. Lines `mark ID` may follow: it is
            unknown whether runs with lower ids were done.
        lastRun:
          type: object
          description: A summary of `runs`. Absent until a run has succeeded.
          required: [id, order]
          properties:
            id: {type: string, description: The last run that succeeded.}
            order:
              type: string
              description: The highest id of each of up to 8 series, separated by spaces.
    Status:
      allOf:
      - {$ref: '#/components/schemas/Authority'}
      - {$ref: '#/components/schemas/Details'}
    FailedRevision:
      type: object
      required: [revision, pod]
      properties:
        revision: {type: string}
        pod: {type: string}
        copy: {type: boolean, description: The lease belongs to another workload.}
    Details:
      type: object
      required: [namespace, identity, holder, durationsMs, renewals, roundTripMs, marginMs]
      properties:
        slot:
          type: boolean
          description: This lease is one of several slots, of which one is held.
        namespace:
          type: string
          description: The Lease's namespace.
        identity:
          type: string
          description: The name of this sidecar, POD_UID_RANDOM.
        holder:
          type: string
          description: Who holds the lease by the last answer of the API server; empty for nobody.
        holderGeneration:
          allOf: [{$ref: '#/components/schemas/Decimal'}]
          description: The generation of that holder, if it is a Tenure sidecar.
        holderSince:
          type: string
          description: When that holder took the lease, by its own clock (RFC 3339).
        holderSilentMs:
          type: integer
          description: |
            How long ago the holder was last seen to renew. Missing: it was not seen to, and
            may be dead.
        holderActivity:
          type: string
          enum: [idle, watch, command]
          description: What runs in the holder's pod. Missing if the holder does not report it.
        refusal:
          type: string
          description: What keeps this sidecar from taking or renewing the lease, and what to do.
        refusalReason:
          type: string
          enum:
          - forbidden
          - unauthenticated
          - notFound
          - refused
          - unreadable
          - paused
          - generation
          - altered
          - slow
          - failed
          - order
          description: The same as one word.
        warning:
          type: string
          description: What works, and should be looked at.
        warningReasons:
          type: array
          items: {type: string, enum: [foreignElector, generationAboveVersion, longDuration]}
          description: The same as words.
        attempts:
          type: array
          items: {type: string}
          description: The lines of the Lease's annotation `tenure.dev/attempts`.
        wantedBy:
          type: string
          description: The standby whose application waits for this lease.
        serverError:
          type: string
          description: Why the last request to the API server got no answer.
        revision:
          type: object
          description: The pod's revision, with trials.
          required: [name, state, ready]
          properties:
            name: {type: string}
            state: {type: string, enum: [untried, trial, failed, proven]}
            ready: {type: boolean, description: The pod may be ready without passing a check.}
            stop: {type: string, description: Why its commands must stop.}
            unready: {type: boolean, description: It holds the lease and has been unready for three minutes or its timeout.}
            restart: {type: boolean, description: Its waiting containers are to restart before the last retry.}
        rollout:
          type: object
          description: What the Lease records of trials.
          required: [revision, state, failed]
          properties:
            revision: {type: string, description: "The holder's; empty without a holder that has trials."}
            state: {type: string, enum: ['', untried, trial, failed, proven, unready, recovering]}
            failed:
              type: array
              description: The revisions whose rollout has stalled.
              items: {$ref: '#/components/schemas/FailedRevision'}
        renewalError:
          type: string
          description: The holder's last error, if two requests have failed since its last renewal.
        serverSilentMs:
          type: integer
          description: How long ago the API server last answered.
        durationsMs:
          type: object
          description: The times in use.
          required: [lease, renewDeadline, renewInterval, tryLimit, takeOver]
          properties:
            lease: {type: integer, description: '`--lease-duration`.'}
            renewDeadline: {type: integer, description: '`--renew-deadline`.'}
            renewInterval: {type: integer, description: Time between renewals now.}
            tryLimit: {type: integer, description: How long one request may take now.}
            takeOver:
              type: integer
              description: How long a standby waits for a holder that has gone silent.
        lastRenewal:
          type: string
          description: When the last successful renewal was sent.
        renewals:
          type: integer
          description: Successful renewals since the sidecar started.
        roundTripMs:
          type: object
          description: How long the API server took to answer.
          required: [last, p99]
          properties:
            last: {type: number, description: The last time.}
            p99: {type: number, description: All but the slowest hundredth.}
        marginMs:
          type: integer
          description: |
            What is left of a lease duration after a renewal interval, the longest pause
            and a slow answer. Near zero, the lease is easily lost.
