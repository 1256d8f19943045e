/* From the request to the first vote: what is awaited, and who has to type what. */

#include <stdio.h>

#include "common/platform/json/json_field.h"
#include "common/platform/os/clock.h"
#include "common/pure/base/hash.h"
#include "common/pure/event/approval.h"
#include "services/cli/ops/cluster/ask.h"
#include "services/cli/ops/cluster/state_progress.h"
#include "services/cli/ops/governance/ask_inviter.h"
#include "services/cli/ops/governance/take_up.h"
#include "services/cli/ops/host/joiner.h"

constexpr unsigned LOOK_MS = 1000;
constexpr unsigned SILENCE_MAX_MS = 60000;

/* So often in a row may it not answer before somebody is told to start it. */
constexpr unsigned SILENT_LOOKS_MAX = 5;

struct progress {
    char state[16];              /* "asked", "approved", "validator", "works" */
    uint64_t height;             /* as said last */
    struct state_progress fetch; /* likewise */
    uint32_t n_silent;
    uint64_t heard_ms; /* from who gave the invitation; 0: never */
};

static void say_asked(const struct joiner *joiner, const json_t *answer)
{
    char key[65];

    hex_encode(joiner->card.key.b, sizeof(joiner->card.key.b), key);
    tell_warning("%s",
                 advice("%s has asked %s for its place; T0 has to approve its card, key %.16s...\n"
                        "next, on the host of %s with T0 keys at hand:\n"
                        "    apm2 governance approve %.12s --approve-with PEM...\n"
                        "or with T0 keys that are offline:\n"
                        "    apm2 governance show %.12s --output FILE\n"
                        "    apm2 governance sign FILE --key PEM\n"
                        "    apm2 governance submit FILE\n"
                        "waiting for the approval; if this is interrupted, type it again",
                        joiner->card.id, json_text(answer, "node"), key, json_text(answer, "node"),
                        json_text(answer, "proposal"), json_text(answer, "proposal"))
                     .text);
}

/* Only once it is approved do the others let it in: until then it knows no height. */
static void say_height(const struct joiner *joiner, const json_t *answer, struct progress *progress)
{
    const struct question question = {.verb = "status", .timeout_ms = LOOK_MS};
    struct command_error ignored = {0};
    json_t *status = nullptr;
    bool is_there = ask_one(&joiner->node, &question, &status, &ignored) == APM_OK;
    uint64_t height = json_u64(status, "height");
    const struct state_progress state = state_progress_of(status);

    json_decref(status);
    progress->n_silent = is_there ? 0 : progress->n_silent + 1;
    if (progress->n_silent == SILENT_LOOKS_MAX)
        tell_warning("%s does not run; next, on this host:\n    %s", joiner->card.id,
                     cluster_remedy(&joiner->node, REMEDY_START).text);
    if (state.text[0] != 0 && strcmp(state.text, progress->fetch.text) != 0)
        tell_progress("%s %s", joiner->card.id, state.text);
    progress->fetch = state;
    if (height == progress->height)
        return;
    tell_progress("%s is at block %llu of %llu", joiner->card.id, (unsigned long long)height,
                  (unsigned long long)json_u64(answer, "height"));
    progress->height = height;
}

static void say_state(const struct joiner *joiner, const json_t *answer, struct progress *progress)
{
    const char *state = json_text(answer, "state");
    bool is_new = strcmp(state, progress->state) != 0;

    (void)snprintf(progress->state, sizeof(progress->state), "%s", state);
    if (is_new && strcmp(state, "asked") == 0)
        say_asked(joiner, answer);
    if (is_new && strcmp(state, "approved") == 0)
        tell_warning("approved: %s takes its place once it has caught up", joiner->card.id);
    if (strcmp(state, "works") != 0)
        say_height(joiner, answer, progress);
}

static enum apm_err look(const struct joiner *joiner, struct progress *progress,
                         struct command_error *error)
{
    json_t *answer = nullptr;
    json_t *args = json_pack("{s:o}", "card", card_to_json(&joiner->card));
    enum apm_err err = ask_inviter(&joiner->token, "join", args, &answer, error);

    if (err == APM_OK)
        say_state(joiner, answer, progress);
    json_decref(answer);
    return err;
}

static bool is_done(const struct progress *progress)
{
    return strcmp(progress->state, "works") == 0;
}

/* Who gave the invitation may restart meanwhile. */
static enum apm_err look_patiently(const struct joiner *joiner, struct progress *progress,
                                   struct command_error *error)
{
    enum apm_err err = look(joiner, progress, error);
    uint64_t now_ms = clock_mono_ms();

    if (err == APM_OK)
        progress->heard_ms = now_ms;
    if (err != APM_ERR_UNREACHABLE && err != APM_ERR_BUSY)
        return err;
    /* As the node itself sees it: who gave the invitation may be gone for good by now. */
    if (take_up_is_done(&joiner->node))
        (void)snprintf(progress->state, sizeof(progress->state), "works");
    bool is_short = progress->heard_ms != 0 && now_ms < progress->heard_ms + SILENCE_MAX_MS;
    return is_short || is_done(progress) ? APM_OK : err;
}

enum apm_err joiner_follow(const struct target *target, const struct joiner *joiner,
                           struct command_error *ret_error)
{
    struct progress progress = {.heard_ms = 0};
    uint64_t timeout_ms = target_timeout(target, APPROVAL_LIFE_MAX_MS);
    enum apm_err err = APM_OK;
    uint64_t end_ms = clock_mono_ms() + timeout_ms;

    while (err == APM_OK) {
        err = look_patiently(joiner, &progress, ret_error);
        if (err != APM_OK || is_done(&progress))
            break;
        if (clock_mono_ms() >= end_ms) {
            err = command_fail(ret_error, APM_ERR_UNDECIDED, "%s is no validator yet",
                               joiner->card.id);
            command_hint(ret_error, "its request stands: the same command goes on waiting");
            break;
        }
        clock_sleep_ms(LOOK_MS);
    }
    tell_progress_end();
    return err;
}
