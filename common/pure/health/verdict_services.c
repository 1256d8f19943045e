/* The services of this node: which of them do not work, and why. */
#include "common/pure/health/reasons.h"

/* Fewer may be an accident, or somebody's test. */
constexpr unsigned CRASH_LOOP_LEAST = 4;

bool reason_is_there(const struct verdict *verdict, enum reason_id id)
{
    for (uint32_t i = 0; i < verdict->n; i++)
        if (strcmp(verdict->reasons[i].id, reason_row_of(id)->id) == 0)
            return true;
    return false;
}

/* The services share one database, and each reports its fault in slightly different words. */
void judge_report(const struct facts *facts, const struct health_report *report,
                  struct verdict *verdict)
{
    const enum reason_id id = reason_id_named(report->id);
    const bool is_of_database = strncmp(report->id, "database_", strlen("database_")) == 0;

    if (id != HEALTH_END && !(is_of_database && reason_is_there(verdict, id)))
        REASON_ADD(verdict, facts, .id = id, .validator = report->validator,
                   .service = report->service, .detail = report->detail, .extra = report->extra);
}

struct reason verdict_reason_of(enum host_kind host, const char *node,
                                const struct health_report *report)
{
    const struct facts facts = {.host = host, .validators = {{.id = node}}};
    struct verdict verdict = {.level = LEVEL_HEALTHY};

    judge_report(&facts, report, &verdict);
    return verdict.reasons[0];
}

void verdict_add_reports(struct verdict *verdict, enum host_kind host, const char *node,
                         const struct health_reports *reports)
{
    const struct facts facts = {.host = host, .validators = {{.id = node}}};

    for (uint32_t i = 0; i < reports->n; i++)
        judge_report(&facts, &reports->list[i], verdict);
}

static const struct crash_facts *find_run(const struct facts *facts, const char *service)
{
    static const struct crash_facts unknown = {.service = nullptr};

    for (uint32_t i = 0; i < SERVICES_MAX; i++)
        if (facts->crashes[i].service != nullptr && strcmp(facts->crashes[i].service, service) == 0)
            return &facts->crashes[i];
    return &unknown;
}

/* A process may hang because its disk does, and must not be restarted then. Only consensus tries
 * all disks, so nothing is known of them while it is silent itself. */
static enum reason_id explain_silence(const struct facts *facts, const char *service,
                                      const struct verdict *verdict)
{
    const struct crash_facts *run = find_run(facts, service);

    if (!run->is_alive)
        return run->was_stopped ? HEALTH_service_stopped : HEALTH_service_silent;
    if (run->was_stopped || run->end.id[0] != 0)
        return HEALTH_service_silent; /* it drains, or starts again */
    return !facts->is_consensus_up || reason_is_there(verdict, HEALTH_disk_hangs)
               ? HEALTH_service_stuck
               : HEALTH_service_hangs;
}

void judge_ends(const struct facts *facts, struct verdict *verdict)
{
    for (uint32_t i = 0; i < SERVICES_MAX; i++)
        if (facts->crashes[i].end.id[0] != 0)
            judge_report(facts, &facts->crashes[i].end, verdict);
    if (facts->is_consensus_up)
        return;
    const enum reason_id id = explain_silence(facts, "consensus", verdict);
    if (id != HEALTH_service_silent)
        REASON_ADD(verdict, facts, .id = id, .service = "consensus");
}

void judge_services(const struct facts *facts, struct verdict *verdict)
{
    for (uint32_t i = 0; i < SERVICES_MAX; i++) {
        const struct crash_facts *it = &facts->crashes[i];
        if (it->n_in_a_row >= CRASH_LOOP_LEAST)
            REASON_ADD(verdict, facts, .id = HEALTH_service_crashes, .service = it->service,
                       .detail = detail_number(it->n_in_a_row).text);
    }
    for (uint32_t i = 0; i < facts->n_services; i++) {
        const struct service_facts *service = &facts->services[i];
        if (!service->is_up)
            REASON_ADD(verdict, facts, .id = explain_silence(facts, service->name, verdict),
                       .service = service->name);
        else if (!service->is_ready)
            REASON_ADD(verdict, facts, .id = HEALTH_service_not_ready, .service = service->name,
                       .detail = service->detail);
    }
}
