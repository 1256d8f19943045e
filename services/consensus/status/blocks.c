/* When a block reached each stage here: `consensus trace` puts the nodes' answers side by side. */
#include "services/consensus/status/status.h"

#include "common/platform/os/clock.h"
#include "services/consensus/query/query.h"

void blocks_saw_input(struct status *status, const struct input *input)
{
    if (input->kind == INPUT_PROPOSAL)
        trace_note(&status->trace, &input->proposal->id, TRACE_proposed, clock_mono_us());
    else if (input->kind == INPUT_PAYLOAD && input->payload.is_valid)
        trace_note(&status->trace, &input->payload.block, TRACE_whole, clock_mono_us());
    else if (input->kind == INPUT_EXECUTED)
        trace_executed(&status->trace, input->executed.height, clock_mono_us());
}

void blocks_saw_action(struct status *status, const struct action *action)
{
    uint64_t now_us = clock_mono_us();

    if (action->kind == ACTION_COMMIT)
        trace_committed(&status->trace, &action->commit.block, action->commit.height, now_us);
    else if (action->kind == ACTION_NOTE && action->note.kind == NOTE_PROPOSED)
        trace_note(&status->trace, &action->note.block, TRACE_proposed, now_us);
    else if (action->kind == ACTION_SEND && action->send.kind == SEND_VOTE)
        trace_note(&status->trace, &action->send.vote.block, TRACE_voted, now_us);
    else if (action->kind == ACTION_SEND && action->send.kind == SEND_COMMIT_VOTE)
        trace_note(&status->trace, &action->send.commit_vote.block, TRACE_promised, now_us);
}

void blocks_saw_certificate(struct status *status)
{
    const struct hash *block = &core_high_qc(status->driver->core)->block;

    if (!hash_eq(block, &status->traced_qc)) {
        status->traced_qc = *block;
        trace_note(&status->trace, block, TRACE_certified, clock_mono_us());
    }
}

/* Wall-clock times, so that those of other hosts can stand beside them. */
static json_t *stages_json(const struct traced_block *block)
{
    static const char *const names[] = {
#define X(name) [TRACE_##name] = #name,
        TRACE_STAGES_ALL(X)
#undef X
    };
    uint64_t offset_us = clock_wall_us() - clock_mono_us();
    json_t *stages = json_object();

    for (uint32_t i = 0; i < TRACE_STAGES; i++)
        if (block->at_us[i] != 0)
            json_object_set_new(stages, names[i],
                                json_integer((json_int_t)(block->at_us[i] + offset_us)));
    return stages;
}

/* "height": 0 if the block is not remembered. */
enum apm_err query_trace(const struct status *status, struct query_args *args, struct buf *ret_body)
{
    const struct traced_block *block = trace_find(&status->trace, query_u64(args, "height", 0));

    if (block == nullptr)
        return admin_body(json_pack("{s:s,s:i}", "node_id",
                                    roster_name_of(status->roster, status->roster->self), "height",
                                    0),
                          ret_body);
    return admin_body(json_pack("{s:s,s:I,s:s,s:o}", "node_id",
                                roster_name_of(status->roster, status->roster->self), "height",
                                (json_int_t)block->height, "block", hash_to_text(&block->id).text,
                                "stages_us", stages_json(block)),
                      ret_body);
}
