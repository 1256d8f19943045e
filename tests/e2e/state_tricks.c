/*
 * state_tricks - stands around a few functions of apm2-consensus, in a program that the tests of
 * joining by state run as every node.
 *
 * The file $STATE_TRICKS/NODE says what that node does; without it the node is honest and sound:
 *
 *   lie            one bit is wrong in each piece that it serves
 *   half           it serves only the pieces with even numbers
 *   false_blocks   one bit is wrong in each page of old blocks that it serves
 *   false_anchor   its anchors claim to be very old
 *   full           its disk has no room for a fetched piece
 *   die_fetching   kill -9 after the second piece that it has stored
 *   die_writing    likewise in the transaction that installs the state or old blocks
 *   die_written    likewise after its commit
 *
 * A node dies only once: it removes the file.
 */
#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "common/platform/db/db_console.h"
#include "services/consensus/catchup/state_intake.h"

#define WRAP(type, name, ...)                                                                      \
    type real_##name(__VA_ARGS__) __asm__("__real_" #name);                                        \
    type false_##name(__VA_ARGS__) __asm__("__wrap_" #name);                                       \
    type false_##name(__VA_ARGS__)

static char path[512];
static const struct state_intake *own_intake;

static bool is_trick(const char *name)
{
    char trick[32] = "";
    FILE *file = fopen(path, "re");

    if (file == nullptr)
        return false;
    bool is_read = fgets(trick, sizeof(trick), file) != nullptr;
    (void)fclose(file);
    trick[strcspn(trick, "\n")] = 0;
    return is_read && strcmp(trick, name) == 0;
}

static void die_if(const char *name)
{
    if (is_trick(name) && unlink(path) == 0)
        (void)raise(SIGKILL);
}

WRAP(void, state_intake_turn, struct state_intake *intake, uint64_t now_ms)
{
    if (own_intake == nullptr && getenv("STATE_TRICKS") != nullptr)
        (void)snprintf(path, sizeof(path), "%s/%s", getenv("STATE_TRICKS"), intake->env->node);
    own_intake = intake;
    real_state_intake_turn(intake, now_ms);
}

static struct span backdate(struct peers *peers, struct wire_history answer);

WRAP(struct span, peers_encode, struct peers *peers, enum wire_id id, const void *message)
{
    struct span frame = real_peers_encode(peers, id, message);
    const struct wire_piece *piece = message;

    if (id == WIRE_piece && piece->bytes.size > 0 && is_trick("lie"))
        peers->frame[frame.size - 1] ^= 1;
    if (id == WIRE_history && frame.size > 4 * KIB && is_trick("false_blocks"))
        peers->frame[frame.size / 2] ^= 1;
    if (id == WIRE_history && is_trick("false_anchor"))
        return backdate(peers, *(const struct wire_history *)message);
    /* In its place goes an answer to no request, which is dropped. */
    if (id == WIRE_piece && piece->number % 2 != 0 && is_trick("half"))
        return real_peers_encode(peers, WIRE_pruned, &(struct wire_pruned){.request = UINT64_MAX});
    return frame;
}

static struct span backdate(struct peers *peers, struct wire_history answer)
{
    static struct anchor anchor;
    static uint8_t bytes[ANCHOR_BYTES_MAX];

    if (anchor_decode(answer.bytes, &anchor)) {
        anchor.time_ms = 1;
        answer.bytes = span_of(bytes, anchor_encode(&anchor, bytes));
    }
    return real_peers_encode(peers, WIRE_history, &answer);
}

WRAP(enum apm_err, state_draft_put, const struct state_draft *draft, uint32_t number,
     struct span piece)
{
    static uint32_t n_stored;
    bool is_fetched = own_intake != nullptr && state_intake_has_chosen(own_intake);

    if (is_fetched && is_trick("full"))
        return err_of_errno(ENOSPC);
    enum apm_err err = real_state_draft_put(draft, number, piece);
    if (is_fetched && ++n_stored == 2)
        die_if("die_fetching");
    return err;
}

WRAP(enum apm_err, db_console_commit, struct db_console *console, struct error_detail *detail)
{
    die_if("die_writing");
    enum apm_err err = real_db_console_commit(console, detail);
    die_if("die_written");
    return err;
}
