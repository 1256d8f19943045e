/* Whether the sandboxes or containers of the services keep out what they should, and leave room. */
#include "services/cli/ops/doctor/doctor.h"

#include <inttypes.h>

#include "common/platform/json/json_field.h"
#include "services/cli/ops/cluster/ask.h"

/* nullptr: it does not run, or has an older version. doctor_versions reports both. */
static json_t *confinement_of(const struct doctor *doctor, enum node_service service)
{
    const struct question question = {
        .verb = "confinement", .timeout_ms = DOCTOR_WAIT_MS, .service = node_service_name(service)};
    struct command_error ignored = {0};
    json_t *answer = nullptr;

    return doctor->has_answered[service] &&
                   ask_one(doctor->node, &question, &answer, &ignored) == APM_OK
               ? answer
               : nullptr;
}

static void report_readers(struct doctor *doctor, uint32_t n_readers, const char *one)
{
    const enum host_kind host = cluster_host_of(doctor->node);

    if (host == HOST_DEVELOPMENT) {
        doctor_report(doctor, FINDING_OK, "sandbox",
                      "none in a development cluster: all services can read the signing key");
        return;
    }
    doctor_report(doctor, FINDING_WARN, "sandbox",
                  "%u of the services that do not sign can read the signing key, such as %s",
                  n_readers, one);
    doctor_next(
        doctor,
        "on a host, its log says why, after \"no sandbox\"; a container must not mount the key");
}

static void check_key(struct doctor *doctor)
{
    uint32_t n_answers = 0, n_readers = 0;
    const char *reader = "";

    for (enum node_service i = 0; i < NODE_SERVICE_END; i++) {
        json_t *answer = i != NODE_SERVICE_CONSENSUS ? confinement_of(doctor, i) : nullptr;
        n_answers += answer != nullptr;
        if (json_flag(answer, "reads_key") && n_readers++ == 0)
            reader = node_service_name(i);
        json_decref(answer);
    }
    if (n_readers > 0)
        report_readers(doctor, n_readers, reader);
    else if (n_answers == NODE_SERVICE_END - 1)
        doctor_report(doctor, FINDING_OK, "sandbox", "only consensus can read the signing key");
}

/* Kubernetes ends the whole container when the saver runs out of memory. */
static void check_memory(struct doctor *doctor)
{
    json_t *answer = confinement_of(doctor, NODE_SERVICE_CONSENSUS);
    const uint64_t limit = json_u64(answer, "memory_limit_bytes") / MIB;
    const uint64_t needed = 2 * json_u64(answer, "memory_bytes") / MIB;

    json_decref(answer);
    if (limit == 0)
        return;
    doctor_report(doctor, needed > limit ? FINDING_WARN : FINDING_OK, "memory",
                  "consensus may use %" PRIu64 " MiB, and can need %" PRIu64
                  " MiB while it saves its state",
                  limit, needed);
    if (needed > limit)
        doctor_next(doctor, "raise the memory limit of its container");
}

void doctor_confinement(struct doctor *doctor)
{
    check_key(doctor);
    check_memory(doctor);
}
