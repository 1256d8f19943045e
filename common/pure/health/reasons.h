/* reasons - turns a finding into a reason of the verdict, with the words of its row in
 * schemas/health.def. For the files of this folder only. */
#ifndef APM2_REASONS_H
#define APM2_REASONS_H

#include "common/pure/health/reason_table.h"
#include "common/pure/health/work.h"

/* The values for a row's placeholders. Each text may be NULL. */
struct finding {
    enum reason_id id;
    const char *validator; /* nullptr: the node that judges */
    uint64_t validators;   /* all of which it holds, a bit each, if they are several */
    const char *service;
    const char *detail, *extra;
    bool is_critical; /* raises the row's level */
};

/* Keeps the heaviest reasons in front, in the order in which they were found, and drops the
 * lightest. A reason that the verdict has in the same words is not added again. */
void reason_add(struct verdict *verdict, const struct facts *facts, const struct finding *finding);

/* REASON_ADD(verdict, facts, .id = HEALTH_not_heard, .validator = it->id) */
#define REASON_ADD(verdict, facts, ...) reason_add(verdict, facts, &(struct finding){__VA_ARGS__})

/* For a finding's detail. The text lasts until the end of the statement. */
struct detail_text {
    char text[DETAIL_BYTES];
};
struct detail_text detail_printf(const char *format, ...) __attribute__((format(printf, 1, 2)));
struct detail_text detail_number(uint64_t number);

/* verdict_catch_up.c: the node takes a certified state, or needs one. True: it cannot judge the
 * cluster, which is in a later epoch. */
bool judge_catch_up(const struct facts *facts, struct verdict *verdict);
/* True: the validator is behind and gets nothing, and the verdict says so. */
bool say_stalled(const struct facts *facts, const struct validator_facts *it,
                 struct verdict *verdict);

/* verdict_links.c. judge_cuts returns the ends of the links that it has named, a bit each. */
uint64_t judge_cuts(const struct facts *facts, const struct work *work, struct verdict *verdict);
void judge_flapping(const struct facts *facts, struct verdict *verdict);
void judge_long_packets(const struct facts *facts, const struct work *work,
                        struct verdict *verdict);
void judge_narrow_lines(const struct facts *facts, const struct work *work,
                        struct verdict *verdict);
/* " at 2.0 Mbit/s, with about 40 s left", or as much of that as is known. */
struct detail_text detail_progress(const struct line_facts *line);

/* verdict_ports.c. `heard` has a bit for each validator that is heard, this one included. */
void judge_ports(const struct facts *facts, uint64_t heard, struct verdict *verdict);
/* True: judge_ports names the reason why this validator is silent, or hears too few. */
bool port_explains(const struct facts *facts, uint32_t i, uint64_t heard);
void say_unheard(const struct facts *facts, uint32_t i, struct verdict *verdict);
/* This node hears nobody. True: the ports show why, and the verdict says it. */
bool ports_explain_isolation(const struct facts *facts, struct verdict *verdict);

/* verdict_services.c: what a service reports, why one has ended, and why one is silent. */
bool reason_is_there(const struct verdict *verdict, enum reason_id id);
void judge_report(const struct facts *facts, const struct health_report *report,
                  struct verdict *verdict);
void judge_ends(const struct facts *facts, struct verdict *verdict);
void judge_services(const struct facts *facts, struct verdict *verdict);

/* verdict_validators.c: who works, and why the others do not. */
void judge_validators(const struct facts *facts, struct verdict *verdict);
/* True: nobody speaks with this node, and that is no failure of theirs: it can't judge the cluster.
 */
bool judge_outsider(const struct facts *facts, struct verdict *verdict);

#endif
