/* Announces the starting rules to released clients (EPOCH 9).
 *
 * Clients up to 0.3.0 read rules 1 from a genesis of the compatible form, and learn other rules
 * only from the proof of an epoch. Until then 0.3.0 refuses to report observations. So when such a
 * client first asks for the epochs, the validators begin epoch 2. The answer waits for that,
 * because the client would not ask again for ten seconds. */
#include "services/consensus/epochs/epochs.h"

#include "common/platform/os/clock.h"
#include "common/platform/os/log.h"
#include "services/consensus/query/query.h"

/* The periodic question of those clients. Later ones add a member to the arguments. */
#define FOLLOW_REQUEST UINT64_MAX
#define FOLLOW_ARGS "{\"after\":1}"
/* Without a quorum, the clients get the answer of epoch 1 after this time. */
constexpr unsigned HOLD_MS = 5000;

static bool is_unannounced(const struct epochs *epochs)
{
    return epochs->roster->genesis->is_compatible_form && epochs->driver->phase == NODE_RUNNING &&
           newest_epoch(epochs) <= 1;
}

bool announce_hold(struct epochs *epochs, const struct client_ref *asker, enum query_id id,
                   struct span args)
{
    struct announcement *announcement = &epochs->announcement;

    if (asker->request != FOLLOW_REQUEST || !is_unannounced(epochs) || id != QUERY_epochs ||
        !span_eq(args, log_text(FOLLOW_ARGS)) ||
        announcement->n_askers == N_ELEMENTS(announcement->askers))
        return false;
    if (announcement->n_askers == 0)
        announcement->until_ms = clock_mono_ms() + HOLD_MS;
    announcement->askers[announcement->n_askers++] = *asker;
    announcement->is_wanted = true;
    return true;
}

bool announce_is_due(const struct epochs *epochs)
{
    return epochs->announcement.is_wanted && is_unannounced(epochs);
}

bool announce_defers(const struct epochs *epochs, struct query_args *args)
{
    char op[ID_BYTES_MAX + 1] = "";

    return announce_is_due(epochs) && args->text.size <= KIB && query_text(args, "op", op) &&
           strcmp(op, "late") == 0 && query_u64(args, "limit", 0) == 1;
}

void announce_turn(struct epochs *epochs, uint64_t now_ms)
{
    struct announcement *announcement = &epochs->announcement;
    struct buf body;

    if (announcement->n_askers == 0 || (is_unannounced(epochs) && now_ms < announcement->until_ms))
        return;
    buf_init(&body, JSON_BYTES_MAX);
    struct query_args args = {.text = log_text(FOLLOW_ARGS)};
    const enum apm_err err = query_epochs(epochs, &args, &body);
    query_args_release(&args);
    for (uint32_t i = 0; i < announcement->n_askers; i++)
        clients_answer(epochs->clients, &announcement->askers[i], err, buf_span(&body));
    announcement->n_askers = 0;
    buf_release(&body);
}
