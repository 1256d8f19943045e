/*
 * doctor - what `apm2 doctor` looks at on a node's host, one function for each subject.
 *
 * Each reports findings; one that is not OK says what to type. Nothing is changed. A check that
 * needs an answer from elsewhere waits DOCTOR_WAIT_MS at most.
 */
#ifndef APM2_CLI_DOCTOR_H
#define APM2_CLI_DOCTOR_H

#include <jansson.h>

#include "common/platform/conf/conf_value.h"
#include "common/platform/db/db_console.h"
#include "common/platform/keys/membership.h"
#include "common/platform/service/cluster_files.h"
#include "common/platform/service/program.h"
#include "services/cli/ops/base/target.h"

#define DOCTOR_WAIT_MS 3000u

enum finding_level {
    FINDING_OK,
    FINDING_WARN, /* works, but not as it should */
    FINDING_BAD,  /* the node cannot do its work */
};

struct doctor {
    const struct cluster_node *node;
    const struct conf *conf;
    struct genesis *genesis;         /* nullptr until doctor_keys could read it, as is `members` */
    struct membership_view *members; /* the validators in force, as this node knew them last */
    uint32_t self;                   /* this node's index there; members.n: it is none of them */
    bool is_running;                 /* its consensus service answers */
    bool has_answered[NODE_SERVICE_END];
    bool is_listening[NODE_SERVICE_END]; /* even if it hangs: its ports are taken by itself */
    struct db_console_setup database;    /* all zero until doctor_database has reached it */
    json_t *findings; /* {"level", "subject", "text", "next"}; for a reason, "id" and "runbook" */
    enum finding_level worst;
};

void doctor_report(struct doctor *doctor, enum finding_level level, const char *subject,
                   const char *format, ...) __attribute__((format(printf, 4, 5)));
/* What to type about the finding reported last, with a format of advice.h. */
void doctor_next(struct doctor *doctor, const char *format, ...)
    __attribute__((format(printf, 2, 3)));

/* Each as a bad finding, in the words of its row in schemas/health.def. */
struct health_reports;
void doctor_report_faults(struct doctor *doctor, const char *subject,
                          const struct health_reports *reports);

void doctor_clock(struct doctor *doctor);
void doctor_gateway(struct doctor *doctor, const struct target *target);
void doctor_limits(struct doctor *doctor);
void doctor_disk(struct doctor *doctor);
void doctor_versions(struct doctor *doctor); /* finds out is_running */
void doctor_keys(struct doctor *doctor);     /* finds out genesis, members and self */
void doctor_record(struct doctor *doctor);   /* may it sign? */
void doctor_confinement(struct doctor *doctor);
void doctor_card(struct doctor *doctor);
void doctor_ports(struct doctor *doctor);
void doctor_database(struct doctor *doctor);
void doctor_pruning(struct doctor *doctor, const struct db_console_setup *setup);
void doctor_backup(struct doctor *doctor);
void doctor_states(struct doctor *doctor);
void doctor_observations(struct doctor *doctor);
void doctor_control(struct doctor *doctor);
void doctor_verdict(struct doctor *doctor); /* comes last, to repeat no finding */

#endif
