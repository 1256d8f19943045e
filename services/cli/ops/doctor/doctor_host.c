/* The machine: its clock, its limits, and the programs that run. */
#include "services/cli/ops/doctor/doctor.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <sys/timex.h>

#include "common/platform/json/json_field.h"
#include "common/platform/net/connection_budget.h"
#include "common/platform/os/clock.h"
#include "common/platform/service/admin.h"
#include "common/platform/service/program.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/cluster/service_advice.h"

/* Blocks must not be dated further from the validators' clocks than this allows. */
constexpr int CLOCK_ERROR_WARN_US = 100000;

constexpr unsigned SETTLED_MS = 2000;
constexpr unsigned SETTLING_POLL_MS = 100;

void doctor_clock(struct doctor *doctor)
{
    struct timex clock = {.modes = 0};
    int state = adjtimex(&clock);
    if (state == -1) {
        doctor_report(doctor, FINDING_WARN, "clock",
                      "cannot read from the kernel how accurate it is: %m");
        doctor_next(doctor, "chronyc tracking");
    } else if (state == TIME_ERROR || (clock.status & STA_UNSYNC) != 0) {
        doctor_report(
            doctor, FINDING_WARN, "clock",
            "no NTP service keeps this host's clock; blocks with a wrong time are refused");
        doctor_next(doctor, "%-s", cluster_remedy(doctor->node, REMEDY_CLOCK).text);
    } else if (clock.esterror > CLOCK_ERROR_WARN_US) {
        doctor_report(doctor, FINDING_WARN, "clock", "kept by NTP, but uncertain by %ld ms",
                      clock.esterror / 1000);
        doctor_next(doctor, "chronyc sources -v");
    } else {
        doctor_report(doctor, FINDING_OK, "clock", "kept by NTP, uncertain by %ld ms",
                      clock.esterror / 1000);
    }
}

/* Of the process that runs, or else of those that we would start. */
static uint64_t descriptor_limit(const struct doctor *doctor)
{
    char path[CLUSTER_PATH_MAX + 64], line[256];
    uint64_t soft = 0;
    struct rlimit own;
    long pid = 0;
    (void)snprintf(path, sizeof(path), "%s/apm2-consensus.lock", doctor->node->run_dir);
    FILE *file = doctor->is_running ? fopen(path, "re") : nullptr;
    if (file != nullptr && fgets(line, sizeof(line), file) != nullptr)
        pid = strtol(line, nullptr, 10);
    if (file != nullptr)
        (void)fclose(file);
    (void)snprintf(path, sizeof(path), "/proc/%ld/limits", pid);
    file = pid > 0 ? fopen(path, "re") : nullptr;
    while (file != nullptr && soft == 0 && fgets(line, sizeof(line), file) != nullptr) {
        if (strncmp(line, "Max open files", 14) == 0)
            soft = strtoull(line + 14, nullptr, 10);
    }
    if (file != nullptr)
        (void)fclose(file);
    return soft == 0 && getrlimit(RLIMIT_NOFILE, &own) == 0 ? own.rlim_max : soft;
}

void doctor_limits(struct doctor *doctor)
{
    const struct connection_budget budget = {
        .open_files = descriptor_limit(doctor),
        .n_validators = doctor->members != nullptr ? doctor->members->members.n : 1,
        .clients = (uint32_t)conf_u64(doctor->conf, SETTING_client_connections_max)};
    const uint32_t possible = connection_budget_clients(&budget);
    const uint64_t needed = connection_budget_needed(&budget);

    if (possible == budget.clients) {
        doctor_report(doctor, FINDING_OK, "limits",
                      "%" PRIu64 " open files are allowed, %" PRIu64 " are needed",
                      budget.open_files, needed);
        return;
    }
    doctor_report(doctor, possible > 0 ? FINDING_WARN : FINDING_BAD, "limits",
                  "%" PRIu64 " open files are allowed, which is enough for %u connections of "
                  "clients; client_connections_max is %u, and needs %" PRIu64,
                  budget.open_files, possible, budget.clients, needed);
    doctor_next(doctor, "%-s", cluster_remedy(doctor->node, REMEDY_DESCRIPTORS).text);
}

static void say_down(struct doctor *doctor, enum node_service service, const char *why)
{
    /* Somebody stopped it; any other state has a reason. */
    bool was_stopped = strstr(why, "(stopped") != nullptr;
    struct command_text start = cluster_remedy(doctor->node, REMEDY_RESTART);
    struct command_text mend = service_remedy(cluster_host_of(doctor->node),
                                              node_service_name(service), doctor->node->name, why);
    doctor_report(doctor, FINDING_BAD, "services", "%s", why);
    if (cluster_host_of(doctor->node) > HOST_CONTAINER)
        advice_write(start.text, sizeof(start.text), "apm2 service start %s",
                     node_service_name(service));
    doctor_next(doctor, "%-s", was_stopped ? start.text : mend.text);
}

/* An upgrade without a restart leaves the old program running. */
static void check_version(struct doctor *doctor, enum node_service service, const char *version)
{
    if (strcmp(version, APM2_VERSION) == 0)
        return;
    doctor_report(doctor, FINDING_WARN, "versions", "apm2-%s runs version %s, installed is %s",
                  node_service_name(service), version, APM2_VERSION);
    doctor_next(doctor, "%-s", cluster_remedy(doctor->node, REMEDY_RESTART).text);
}

static bool is_listening(const struct doctor *doctor, enum node_service service)
{
    char path[ADMIN_PATH_MAX + 1];
    return admin_path(doctor->node->run_dir, node_service_name(service), path) == APM_OK &&
           admin_probe(path) == APM_OK;
}

/* A service in a crash loop answers for a moment after each start, so a new one is watched. */
static enum apm_err ask_settled(const struct doctor *doctor, enum node_service service,
                                json_t **ret_answer, struct command_error *ret_error)
{
    const struct question question = {
        .verb = "service", .timeout_ms = DOCTOR_WAIT_MS, .service = node_service_name(service)};
    const uint64_t until_ms = clock_mono_ms() + SETTLED_MS;

    for (;; clock_sleep_ms(SETTLING_POLL_MS)) {
        const enum apm_err err = ask_one(doctor->node, &question, ret_answer, ret_error);
        if (err != APM_OK || json_u64(*ret_answer, "uptime_ms") >= SETTLED_MS ||
            clock_mono_ms() >= until_ms)
            return err;
        json_decref(*ret_answer);
        *ret_answer = nullptr;
    }
}

void doctor_versions(struct doctor *doctor)
{
    uint32_t n_up = 0;
    for (enum node_service i = 0; i < NODE_SERVICE_END; i++) {
        struct command_error error = {0};
        json_t *answer = nullptr;
        const enum apm_err err = ask_settled(doctor, i, &answer, &error);
        doctor->is_listening[i] = is_listening(doctor, i);
        if (err != APM_OK) {
            say_down(doctor, i, error.message);
            continue;
        }
        n_up++;
        doctor->has_answered[i] = true;
        doctor->is_running |= i == NODE_SERVICE_CONSENSUS;
        check_version(doctor, i, json_text(answer, "version"));
        json_decref(answer);
    }
    if (n_up == NODE_SERVICE_END)
        doctor_report(doctor, FINDING_OK, "services", "all %u run, apm2 is version " APM2_VERSION,
                      n_up);
}
