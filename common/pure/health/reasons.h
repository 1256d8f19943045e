/* reasons - what is amiss, as a verdict collects it. For the files of this folder only. */
#ifndef APM2_REASONS_H
#define APM2_REASONS_H

#include "common/pure/health/verdict.h"

/* Keeps the heaviest in front, in the order in which they were found; drops the lightest. The
 * command is still to be set. */
struct reason *reason_add(struct verdict *verdict, enum health_level level, const char *format, ...)
    __attribute__((format(printf, 3, 4)));

void reason_type(struct reason *reason, const char *command);

/* `arguments` of apm2, asked of the node that judges. */
void reason_ask(struct reason *reason, const struct facts *facts, const char *arguments);

/* About the processes of the node that judges, or of another one. */
void reason_remedy(struct reason *reason, const struct facts *facts, enum remedy remedy);
void reason_remedy_on(struct reason *reason, const struct facts *facts, enum remedy remedy,
                      const char *node);

/* verdict_catch_up.c: the node takes a certified state, or needs one. True: it cannot judge the
 * cluster, which is in a later epoch. */
bool judge_catch_up(const struct facts *facts, struct verdict *verdict);

/* verdict_validators.c: who works, and why the others do not. */
void judge_validators(const struct facts *facts, struct verdict *verdict);
/* True: nobody speaks with this node, and that is no failure of theirs: it can't judge the cluster.
 */
bool judge_outsider(const struct facts *facts, struct verdict *verdict);

#endif
