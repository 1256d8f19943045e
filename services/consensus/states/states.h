/*
 * states - saves the executed state at each point, has it certified, and starts from it.
 *
 * states.c keeps the files and the database in line with the book (state_book.h). certify.c
 * exchanges signatures with the other validators. base.c copies a certified state into the
 * database. state_saver.h writes files in child processes, and state_loader.h chooses the state
 * that a start begins with. A failure here never stops a vote: the point is skipped.
 */
#ifndef APM2_STATES_H
#define APM2_STATES_H

#include "common/platform/state/state_file.h"
#include "services/consensus/commit/commit_log.h"
#include "services/consensus/epochs/epochs.h"
#include "services/consensus/states/state_book.h"
#include "services/consensus/states/state_saver.h"

enum base_step { BASE_IDLE, BASE_SWEEP_BEFORE, BASE_PIECES, BASE_SWITCH, BASE_SWEEP_AFTER };

/* The state that is on its way into the database. */
struct base_copy {
    enum base_step step;
    struct state_file file;
    struct state_certificate certificate;
    uint32_t next_piece;
};

struct states {
    /* Borrowed. */
    const struct service_env *env;
    const struct roster *roster;
    const struct driver *driver;
    const struct replica *replica;
    const struct commit_log *log;
    struct store *store;
    struct statements *statements;
    struct peers *peers;
    const struct epochs *epochs;

    struct state_book book;
    struct state_saver saver;
    enum apm_err save_error; /* of the last attempt */

    uint64_t certified_height; /* as last seen */
    uint32_t n_uncertified;    /* points since that changed */
    uint64_t uncertified_ms;   /* when they became too many */

    struct base_copy copy;

    bool is_writing;          /* a statement is on its way to the database */
    uint64_t written_height;  /* of the row that it writes; 0: it belongs to `copy` */
    uint64_t write_pause_ms;  /* after the last failure; 0: the last write succeeded */
    uint64_t write_resume_ms; /* when that pause ends */

    bool is_signing;
    uint64_t sign_resume_ms; /* after a signature that was of no use */
    uint64_t reported_ms;
    bool has_news; /* for the next report */
    uint64_t logged_differing;
};

/* ---- states.c ---- */

/* The replica has just executed a point. Call it before recovery_take_up. */
void states_save(struct states *states);
/* After SIGCHLD. */
void states_reap(struct states *states);
void states_turn(struct states *states, uint64_t now_ms);
uint64_t states_deadline(const struct states *states);
/* All zero is fine too. */
void states_stop(struct states *states);

/* Several points have passed without a new certified state, whatever the cause. */
bool states_are_stalled(const struct states *states, uint64_t now_ms);

/* Opens the file of the state at this height. NOT_FOUND: none is kept. */
[[nodiscard]] enum apm_err states_open(struct states *states, uint64_t height,
                                       struct state_file *ret_file);
/* A reader has found a wrong piece in that file: it is removed. */
void states_discard(struct states *states, uint64_t height, const char *why);
void states_remove_spare(struct states *states);
/* Only from states_turn. `height`: of the state whose row it writes; 0: it is for the base. */
void states_write(struct states *states, uint64_t height, struct db_query query);

/* ---- certify.c ---- */

void certify_enter_epoch(struct states *states);
void certify_hear(struct states *states, uint32_t from, const struct wire_state_report *report);
/* After each change of the book. Returns how many signatures it has checked. */
uint32_t certify_count(struct states *states);
void certify_turn(struct states *states, uint64_t now_ms);
uint64_t certify_deadline(const struct states *states);

/* ---- base.c ---- */

/* Begins to copy the certified state at this height into the database, a piece at a time between
 * the commits. It is durable when it is the book's base. If base_is_copying() ends before that,
 * the copy has failed and the log says why. OK also if it is the base already. It replaces the copy
 * of a newer state whose block is not stored yet. BUSY: another copy runs. NOT_FOUND: no such state
 * has a certificate and a file, or it is below the base. */
[[nodiscard]] enum apm_err base_copy_begin(struct states *states, uint64_t height);
bool base_is_copying(const struct states *states);
/* For states.c: sends the next statement, and takes its result. */
void base_copy_turn(struct states *states);
void base_copy_written(struct states *states, enum apm_err err, uint64_t n_changed);

#endif
