/*
 * state_tricks - stands around a few functions of apm2-consensus, in a program that the tests of
 * joining by state run as every node.
 *
 * The file $STATE_TRICKS/NODE says what that node does; without it the node is honest and sound:
 *
 *   lie            one bit is wrong in each piece that it serves
 *   half           it serves only the pieces with even numbers
 *   full           its disk has no room for a fetched piece
 *   die_fetching   kill -9 after the second piece that it has stored
 *   die_writing    likewise in the transaction that installs the state, before the commit
 *   die_written    likewise after that commit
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

    if (file == NULL)
        return false;
    bool is_read = fgets(trick, sizeof(trick), file) != NULL;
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
    if (own_intake == NULL && getenv("STATE_TRICKS") != NULL)
        (void)snprintf(path, sizeof(path), "%s/%s", getenv("STATE_TRICKS"), intake->env->node);
    own_intake = intake;
    real_state_intake_turn(intake, now_ms);
}

WRAP(struct span, peers_encode, struct peers *peers, enum wire_id id, const void *message)
{
    struct span frame = real_peers_encode(peers, id, message);
    const struct wire_piece *piece = message;

    if (id == WIRE_piece && piece->bytes.size > 0 && is_trick("lie"))
        peers->frame[frame.size - 1] ^= 1;
    /* In its place goes an answer to no request, which is dropped. */
    if (id == WIRE_piece && piece->number % 2 != 0 && is_trick("half"))
        return real_peers_encode(peers, WIRE_pruned, &(struct wire_pruned){.request = UINT64_MAX});
    return frame;
}

WRAP(enum apm_err, state_draft_put, const struct state_draft *draft, uint32_t number,
     struct span piece)
{
    static uint32_t n_stored;
    bool is_fetched = own_intake != NULL && state_intake_has_chosen(own_intake);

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
