/*
 * signer - the node's side of the signer child, which alone can sign.
 *
 * The child is forked before any thread and any ZeroMQ call. It holds the secret key
 * and the safety file, applies safety.h to its own record, makes the new record durable
 * and only then signs. Node and child speak over a socketpair (sign_request, sign_reply);
 * each dies with the other.
 *
 * The counter of each request's record is exactly one above the last one's: it counts
 * *writes*. Merging several persists into one request means numbering that write anew;
 * a gap would make a file that a power cut left behind look like a rolled-back one
 * (safety_start.h). The child refuses a gap as SAFETY_MALFORMED.
 *
 * Requests are answered in order. A refusal changes nothing in the child and uses no
 * counter up.
 */
#ifndef APM2_SIGNER_H
#define APM2_SIGNER_H

#include "common/platform/os/explain.h"
#include "services/consensus/core/safety.h"
#include "services/consensus/core/safety_start.h"

#define SIGN_INTENTS_MAX 64u
#define SIGNATURES_MAX (SIGN_INTENTS_MAX + 1u) /* and a probe */

struct signer;

struct signer_config {
    const char *key_path;    /* PEM; refused when others may read it */
    const char *safety_path; /* likewise */
    struct hash chain;
    const char *program; /* of another make, run in the child (PROTOCOL.md); nullptr or "": ours */
};

/* What the child found when it started. */
struct signer_hello {
    struct key key; /* public */
    enum safety_file_state file_state;
    bool is_newest_torn;
    struct safety_record record; /* meaningful when SAFETY_FILE_GOOD */
    struct error_detail detail;  /* names the path; empty when all is well */
};

/* Forks the child and waits for its hello. On failure nothing is left running and ret_detail
 * says what is wrong with which file. A missing or corrupt safety file
 * is no failure: see the hello. */
[[nodiscard]] enum apm_err signer_start(const struct signer_config *config,
                                        struct signer **ret_signer, struct signer_hello *ret_hello,
                                        struct error_detail *ret_detail);

/* To poll: for input always, for output while signer_has_queued. */
int signer_fd(const struct signer *signer);
bool signer_has_queued(const struct signer *signer);

struct sign_job {
    uint64_t token;
    struct span record; /* as safety_encode made it: the bytes the store gets, too */
    uint32_t n_intents;
    const struct intent *intents;
    bool is_repair; /* without intents: the file takes over whatever is higher in the record */
    bool is_probe;  /* a probe is signed after the intents, with the record's counter (PROBE 1) */
    uint64_t hears; /* what the probe says */
};

/* Encodes and queues; sends what the socket takes. APM_ERR_BUSY: SIGNER_QUEUE_MAX are
 * queued. APM_ERR_FAILED: the child is gone. */
#define SIGNER_QUEUE_MAX 64u
[[nodiscard]] enum apm_err signer_send(struct signer *signer, const struct sign_job *job);

/* Signs a statement that begins with one of signer_may_state()'s tags; nothing is written. The
 * result has one signature. Tokens are the caller's, and shared with signer_send. */
[[nodiscard]] enum apm_err signer_state(struct signer *signer, uint64_t token,
                                        struct span statement);
bool signer_may_state(struct span statement);

/* Sends what is queued, as far as the socket takes it: on POLLOUT. */
[[nodiscard]] enum apm_err signer_flush(struct signer *signer);

enum signer_event {
    SIGNER_NOTHING, /* no answer yet */
    SIGNER_SIGNED,
    SIGNER_REFUSED, /* nothing was signed or written: `refused` and `verdict` */
    SIGNER_GONE,    /* died or cannot write its file: sign nothing more, exit 1 */
};

struct sign_result {
    uint64_t token;
    uint32_t n_sigs; /* as many as the job had intents, then the probe's */
    struct sig sigs[SIGNATURES_MAX];
    uint32_t refused; /* REFUSED: index + 1 of the intent, 0 = the record itself */
    enum safety_verdict verdict;
};

/* Does not block. Call until SIGNER_NOTHING. */
enum signer_event signer_receive(struct signer *signer, struct sign_result *ret_result);

/* Process id of the child: for status and tests. */
int signer_pid(const struct signer *signer);

/* It has ended by itself. nullptr is fine. */
bool signer_is_gone(const struct signer *signer);
/* For a child that hangs, which signer_stop would wait for. To its record, that is a crash. */
void signer_kill(const struct signer *signer);

/* Closes the socket, which ends the child, and waits for it. nullptr is fine. */
void signer_stop(struct signer **signer);

#endif
