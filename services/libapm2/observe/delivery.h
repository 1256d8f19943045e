/*
 * delivery - signs a report once, and hands the same bytes to nodes until enough have stored it.
 *
 * The deliveries of one engine take turns. All functions need the engine's mutex.
 */
#ifndef APM2_OBSERVE_DELIVERY_H
#define APM2_OBSERVE_DELIVERY_H

#include "services/libapm2/observe/canvass.h"
#include "services/libapm2/observe/report_build.h"

struct delivery {
    struct canvass canvass;
    struct task_link turn;
    bool is_under_way, removes, subtracts;
    struct buf bytes;
    struct wire_signed_report report;
    uint32_t copies;
};

/* Stamps the report, whose `space` must be set. After a failure there is nothing to release. */
bool delivery_prepare(struct engine *engine, const struct apm2_report *report,
                      const struct built_report *built, struct delivery *ret_delivery,
                      struct apm2_error_detail *ret_detail);
/* From here on, the struct must stay where it is. */
void delivery_begin(struct delivery *self, struct task *owner);
/* Zeroes it. One that is zeroed is fine. */
void delivery_release(struct delivery *self);

enum delivery_state { DELIVERY_OPEN, DELIVERY_STORED, DELIVERY_REFUSED };

/* For each step of the owner. `is_last`: the owner's time is over, so fewer copies will do. */
enum delivery_state delivery_step(struct delivery *self, bool is_last, uint64_t now_ms,
                                  struct apm2_error_detail *ret_refusal);
/* Why it is still open. */
void delivery_explain(const struct delivery *self, struct apm2_error_detail *ret_detail);
/* Once it is stored: the result of apm2_observe_report, as a new reference. */
json_t *delivery_result(const struct delivery *self);

#endif
