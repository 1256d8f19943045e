/*
 * delivery - signs a report, and hands the same bytes to nodes until enough have stored it. It
 * signs again only if the key was rotated, or if the nodes ask for a later stamp (restamp.h).
 *
 * The deliveries of one engine take turns. All functions need the engine's mutex.
 */
#ifndef APM2_OBSERVE_DELIVERY_H
#define APM2_OBSERVE_DELIVERY_H

#include "services/libapm2/observe/gather.h"
#include "services/libapm2/observe/report_build.h"

struct delivery {
    struct gather gather;
    struct task_link turn;
    bool is_under_way, removes;
    bool counts_repeats;   /* it has additions, and no request id */
    bool removes_all;      /* it has only removals, which are to spare no earlier write */
    bool has_earlier_copy; /* with another stamp, which a node may have stored */
    uint32_t n_restamps;
    struct buf bytes;
    struct wire_signed_report report;
    uint32_t copies;
};

/* Stamps the report, whose `space` must be set. After a failure there is nothing to release. */
bool delivery_prepare(struct engine *engine, const struct apm2_report *report,
                      const struct built_report *built, struct delivery *ret_delivery,
                      struct apm2_error_detail *ret_detail);
/* Gives a prepared report at least this stamp, and later reports of the engine a higher one. */
void delivery_raise_stamp(struct delivery *self, struct engine *engine, uint64_t stamp);
/* From here on, the struct must stay where it is. */
void delivery_begin(struct delivery *self, struct task *owner);
/* Zeroes it. One that is zeroed is fine. */
void delivery_release(struct delivery *self);

enum delivery_state { DELIVERY_OPEN, DELIVERY_STORED, DELIVERY_REFUSED };

/* For each step of the owner. `is_last`: the owner's time is over. */
enum delivery_state delivery_step(struct delivery *self, bool is_last, uint64_t now_ms,
                                  struct apm2_error_detail *ret_refusal);
/* Why it is still open. */
void delivery_explain(const struct delivery *self, struct apm2_error_detail *ret_detail);
/* Once it is stored: the result of apm2_observe_report, as a new reference. */
json_t *delivery_result(const struct delivery *self);

#endif
