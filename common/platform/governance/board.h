/*
 * board - the proposals that all nodes know.
 *
 * They are observations (governance/notice.h): each node publishes what its operators propose and
 * approve, and the others fetch it. What was signed at several places is put together here, and
 * judged by the T0 keys and validators that are in force now, whatever a copy says of them.
 */
#ifndef APM2_BOARD_H
#define APM2_BOARD_H

#include "common/platform/governance/proposal.h"
#include "common/platform/governance/void_list.h"
#include "common/platform/service/observation_client.h"
#include "common/pure/ledger/ledger.h"

/* A node cannot fill the board. If it proposes more, one of its own that is finished gives way; an
 * open one never does, because people may have signed it. */
#define BOARD_SHARE 16u
#define BOARD_PROPOSALS_MAX (BOARD_SHARE * VALIDATORS_MAX)

struct board {
    struct hash chain;
    struct electors electors;
    char asked[ID_BYTES_MAX + 1];          /* the validator that answered; "": it is none */
    struct hash instances[VALIDATORS_MAX]; /* of the validators' cards in force */
    uint32_t n_candidates;
    struct hash candidates[CANDIDATES_MAX]; /* the same of those that are not there yet */
    uint64_t n_parameter_changes;           /* since genesis */
    uint32_t n_spaces;
    char spaces[NAMESPACES_MAX][ID_BYTES_MAX + 1];
    uint64_t n_root_changes[NAMESPACES_MAX]; /* in each of them */
    json_t *withdrawals;                     /* a set, for notices.c; nullptr: empty */
    json_t *voids;                           /* see void_list.h */
    uint32_t n;
    struct notice {
        struct proposal *proposal;
        uint8_t refusal; /* its event would have this outcome; APPLIED: none is known */
        char author[ID_BYTES_MAX + 1];
        bool is_shared;    /* another node has published it, too, with its approval */
        bool is_withdrawn; /* by its author, while it was nobody else's */
        uint64_t last_ms;
        struct observation_place last; /* of all records about it, the same on each node */
    } list[BOARD_PROPOSALS_MAX];       /* oldest first */
};

void board_destroy(struct board **board);

/* nullptr: nobody has published it. */
struct notice *board_notice(struct board *board, const struct hash *content);
bool board_has_space(const struct board *board, struct span name);
/* How often T0 has replaced a root of the namespace. */
uint64_t board_root_changes(const struct board *board, struct span name);

bool board_has_validator(const struct board *board, const struct hash *instance);
bool board_has_candidate(const struct board *board, const struct hash *instance);

/* Has the change been made, or another in its place? It takes no effect any more. */
bool board_is_over(const struct board *board, const struct proposal *proposal);
/* Has it made a candidate, which is still to take its place? */
bool board_is_joining(const struct board *board, const struct proposal *proposal);

/* PROPOSAL_VOID or ROOT_SET_REPLACED if T0 has taken it back before it took effect, or else
 * APPLIED. */
uint8_t board_void_cause(const struct board *board, const struct proposal *proposal);
/* Sets the members of a proposal that only a node knows. */
void board_judge(const struct board *board, struct proposal *proposal);

enum proposal_state {
    PROPOSAL_OPEN,
    PROPOSAL_APPROVED, /* by all who must, but nobody has brought it to the cluster */
    PROPOSAL_VOID,     /* the cluster would refuse it: see the notice's refusal */
    PROPOSAL_JOINING,  /* a candidate, which has to catch up */
    PROPOSAL_OVER,
    PROPOSAL_WITHDRAWN,
    PROPOSAL_EXPIRED,
};
enum proposal_state board_state(const struct board *board, const struct notice *notice);
/* "open" */
const char *proposal_state_text(const struct board *board, const struct notice *notice);

/* Approved or void, and not in force. */
static inline bool board_is_stuck(const struct board *board, const struct notice *notice)
{
    enum proposal_state state = board_state(board, notice);
    return state == PROPOSAL_APPROVED || state == PROPOSAL_VOID;
}

/* What may still give a validator the key and record of this card; nullptr: nothing. */
const struct notice *board_that_brings(const struct board *board, const struct card *card);

/* The same change, proposed earlier and open for half to twice as long as this one; nullptr: none.
 * Whoever repeats a command goes on with it. Never a validator's proposal of its own removal: it
 * could withdraw it. Never an unbound proposal in place of a bound one. */
struct proposal *board_find_alike(const struct board *board, const struct proposal *proposal);

#endif
