#include "services/consensus/signer/signer_child.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <sodium.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <unistd.h>

#include "common/platform/keys/keyfile.h"
#include "common/platform/os/log.h"
#include "common/platform/os/mem.h"
#include "common/platform/os/slot_file.h"
#include "common/pure/base/hash.h"
#include "common/pure/base/must.h"
#include "services/consensus/core/safety_step.h"

struct child {
    int socket;
    const char *safety_path;
    struct hash chain;
    struct sign_pair *pair;      /* in locked, guarded memory */
    struct slot_file *file;      /* nullptr: observing for want of one */
    struct safety_record record; /* as in the file */
    uint8_t request[SIGN_REQUEST_BYTES_MAX];
    uint8_t encoded[RECORD_BYTES_MAX];
};

/* What one request asks for, decoded. */
struct work {
    uint64_t token;
    struct safety_record proposed;
    bool is_repair;
    uint32_t n_intents;
    struct intent intents[SIGN_INTENTS_MAX];
    bool is_probe;
    uint64_t hears;
};

/* ---- giving up what is not needed ---- */

static void ignore_signals(void)
{
    /* A terminal's interrupt or a stop of the whole group must let the node drain, which
     * takes signatures; the child ends when the node closes the socket or dies. A file
     * size limit has to be an error of the write. */
    static const int ignored[] = {SIGINT, SIGTERM, SIGHUP, SIGPIPE, SIGXFSZ, SIGUSR1, SIGUSR2};
    for (size_t i = 0; i < N_ELEMENTS(ignored); i++)
        (void)signal(ignored[i], SIG_IGN);
    sigset_t none;
    (void)sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, nullptr);
}

static bool harden(int socket, pid_t parent)
{
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent)
        return false; /* it died before that took hold */
    const struct rlimit none = {0, 0};
    if (prctl(PR_SET_DUMPABLE, 0) != 0 || prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) != 0 ||
        setrlimit(RLIMIT_CORE, &none) != 0)
        return false;
    for (int fd = 3; fd < socket; fd++)
        (void)close(fd);
    closefrom(socket + 1); /* unlike close_range, it also works before Linux 5.9 */
    return true;
}

/* Everything is open: from here on nothing more can be. Descriptor 0 is taken, so 1 allows as
 * little as 0 would, and lets the log poll its one descriptor. */
static bool seal(void)
{
    const struct rlimit one = {1, 1};
    return chdir("/") == 0 && fcntl(0, F_GETFD) >= 0 && setrlimit(RLIMIT_NOFILE, &one) == 0;
}

/* ---- start ---- */

static enum apm_err load_key(struct child *child, const char *path, struct error_detail *ret_detail)
{
    if (sodium_init() < 0)
        return explain(ret_detail, APM_ERR_FAILED, "signer: cannot initialise libsodium");
    child->pair = sodium_malloc(sizeof(*child->pair));
    if (child->pair == nullptr)
        return explain(ret_detail, APM_ERR_FAILED, "signer: cannot lock memory for the key");
    enum apm_err err = keyfile_read_sign(path, child->pair, ret_detail);
    if (err == APM_OK)
        (void)sodium_mprotect_readonly(child->pair);
    return err;
}

static enum safety_file_state read_record(struct child *child)
{
    uint64_t counter;
    struct span bytes;
    bool is_torn;
    slot_file_newest(child->file, &counter, &bytes, &is_torn);
    if (!safety_decode(bytes, &child->record) || child->record.counter != counter)
        return SAFETY_FILE_CORRUPT;
    return SAFETY_FILE_GOOD;
}

/* Missing and corrupt are states to start in, as observers; all else is an error. */
static enum apm_err open_file(struct child *child, const char *path,
                              enum safety_file_state *ret_state, struct error_detail *ret_detail)
{
    enum apm_err err = slot_file_open(path, &child->file);
    enum safety_file_state state = SAFETY_FILE_CORRUPT;
    if (err == APM_OK)
        state = read_record(child);
    else if (err == APM_ERR_NOT_FOUND)
        state = SAFETY_FILE_MISSING;
    else if (err == APM_ERR_KEY_FILE)
        return explain(ret_detail, err,
                       "%s: others may use this safety file: chmod 600 and chown it", path);
    else if (err == APM_ERR_FENCED)
        return explain(ret_detail, err, "%s: another process has this safety file open", path);
    else if (err != APM_ERR_CORRUPT)
        return explain(ret_detail, err, "%s: %s", path, apm_err_text(err));

    if (state != SAFETY_FILE_GOOD) {
        slot_file_close(&child->file);
        child->record.observing = true;
        (void)explain(ret_detail, APM_OK, "observe: safety file %s: %s",
                      state == SAFETY_FILE_MISSING ? "missing" : "corrupt", path);
    }
    *ret_state = state;
    return APM_OK;
}

static bool send_message(const struct child *child, struct span message)
{
    ssize_t sent;
    do {
        sent = send(child->socket, message.data, message.size, MSG_NOSIGNAL);
    } while (sent < 0 && errno == EINTR);
    return sent == (ssize_t)message.size;
}

static bool send_hello(const struct child *child, enum apm_err err, enum safety_file_state state,
                       const struct error_detail *detail)
{
    struct wire_sign_hello hello = {
        .error = (uint64_t)err,
        .detail = span_of(detail->text, strlen(detail->text)),
    };
    if (err == APM_OK) {
        hello.key = child->pair->public_key;
        hello.file_state = (uint64_t)state;
    }
    if (err == APM_OK && state == SAFETY_FILE_GOOD) {
        uint64_t counter;
        bool is_torn;
        slot_file_newest(child->file, &counter, &hello.record, &is_torn);
        hello.newest_torn = is_torn;
    }
    uint8_t bytes[SIGN_HELLO_BYTES_MAX];
    size_t size = wire_encode(WIRE_sign_hello, &hello, bytes, sizeof(bytes));
    return size > 0 && send_message(child, span_of(bytes, size));
}

/* Returns only if there is no such program. Its end of the socket is its standard input. */
static void run_program(const struct child *child, const struct signer_config *config)
{
    struct error_detail detail;
    char chain[2 * sizeof(config->chain) + 1];

    hex_encode(config->chain.b, sizeof(config->chain.b), chain);
    if (dup2(child->socket, STDIN_FILENO) == STDIN_FILENO)
        (void)execl(config->program, config->program, chain, config->key_path, config->safety_path,
                    nullptr);
    enum apm_err err = explain(&detail, APM_ERR_CONFIG, "signer: cannot run %s: %s",
                               config->program, strerror(errno));
    (void)send_hello(child, err, SAFETY_FILE_MISSING, &detail);
}

static bool start(struct child *child, const struct signer_config *config)
{
    struct error_detail detail = {{0}};
    enum safety_file_state state = SAFETY_FILE_MISSING;
    enum apm_err err = load_key(child, config->key_path, &detail);
    if (err == APM_OK)
        err = open_file(child, config->safety_path, &state, &detail);
    if (err == APM_OK && !seal())
        err =
            explain(&detail, APM_ERR_FAILED, "signer: cannot drop its privileges: errno %d", errno);
    return send_hello(child, err, state, &detail) && err == APM_OK;
}

/* ---- requests ---- */

static bool read_work(struct span bytes, struct work *ret_work)
{
    struct wire_sign_request wire;
    if (wire_decode_as(WIRE_sign_request, bytes, &wire) != WIRE_OK ||
        !safety_decode(wire.record, &ret_work->proposed) ||
        wire.is_repair > (wire.intents.n == 0) || wire.is_probe > 1 - wire.is_repair)
        return false;
    ret_work->is_probe = wire.is_probe == 1;
    ret_work->hears = wire.hears;
    ret_work->token = wire.token;
    ret_work->is_repair = wire.is_repair == 1;
    ret_work->n_intents = 0;
    size_t cursor = 0;
    struct span blob;
    while (blobs_next(&wire.intents, &cursor, &blob)) {
        MUST(ret_work->n_intents < SIGN_INTENTS_MAX); /* the field's limit */
        if (!intent_decode(blob, &ret_work->intents[ret_work->n_intents++]))
            return false;
    }
    return true;
}

/* The end-to-end tests prove from these lines that no key signed twice at a rank. */
static void log_signature(const struct intent *intent, struct span statement)
{
    static const char *const kinds[] = {
        [INTENT_PROPOSAL] = "proposal",       [INTENT_VOTE] = "vote",
        [INTENT_COMMIT_VOTE] = "commit_vote", [INTENT_TIMEOUT] = "timeout",
        [INTENT_CHECKPOINT] = "checkpoint",
    };
    if (!log_is_on(LOG_LEVEL_DEBUG))
        return;
    struct rank rank = {0, 0, 0};
    switch (intent->kind) {
    case INTENT_PROPOSAL:
        rank = intent->proposal.rank;
        break;
    case INTENT_VOTE:
        rank = intent->vote.rank;
        break;
    case INTENT_COMMIT_VOTE:
        rank = intent->commit_vote.rank;
        break;
    case INTENT_TIMEOUT:
        rank = (struct rank){intent->timeout.epoch, intent->timeout.term, 0};
        break;
    case INTENT_CHECKPOINT: /* one per height, of whatever epoch */
        rank = (struct rank){0, 0, intent->checkpoint.height};
        break;
    }
    char text[64];
    (void)snprintf(text, sizeof(text), "%" PRIu64 ".%" PRIu64 ".%" PRIu64, rank.epoch, rank.term,
                   rank.seq);
    struct hash digest = hash_bytes(statement);
    LOG_DEBUG("signed", F_STR("kind", kinds[intent->kind]), F_STR("rank", text),
              F_HASH("digest", &digest));
}

static void sign(const struct child *child, struct span statement, struct sig *ret_sig)
{
    MUST(crypto_sign_detached(ret_sig->b, nullptr, statement.data, statement.size,
                              child->pair->secret) == 0);
}

/* Returns how many. The probe's number is the counter of the write that has just become durable:
 * nobody can have a number signed that was not written, nor the same number twice. */
static uint32_t sign_all(const struct child *child, const struct work *work,
                         struct sig sigs[SIGNATURES_MAX])
{
    uint8_t statement[STATEMENT_BYTES_MAX];
    uint32_t n = 0;

    for (; n < work->n_intents; n++) {
        size_t size = intent_statement(&child->chain, &work->intents[n], statement);
        sign(child, span_of(statement, size), &sigs[n]);
        log_signature(&work->intents[n], span_of(statement, size));
    }
    if (work->is_probe) {
        size_t size = statement_probe(&child->chain, child->record.counter, work->hears, statement);
        sign(child, span_of(statement, size), &sigs[n++]);
    }
    return n;
}

/* Durable on APM_OK. After a failure the file's content is unknown: sign no more. */
static enum apm_err write_record(struct child *child, const struct safety_record *record)
{
    size_t size = safety_encode(record, child->encoded, sizeof(child->encoded));
    MUST(size > 0);
    return slot_file_write(child->file, record->counter, span_of(child->encoded, size));
}

static bool reply(const struct child *child, const struct wire_sign_reply *wire)
{
    UNCLEARED uint8_t bytes[SIGN_REPLY_BYTES_MAX];
    size_t size = wire_encode(WIRE_sign_reply, wire, bytes, sizeof(bytes));
    MUST(size > 0);
    return send_message(child, span_of(bytes, size));
}

static bool refuse(const struct child *child, const struct work *work, uint32_t refused,
                   enum safety_verdict verdict)
{
    LOG_WARN("sign_refused", F_U64("intent", refused),
             F_STR("reason", safety_verdict_text(verdict)),
             F_U64("counter", work->proposed.counter), F_U64("own_counter", child->record.counter));
    return reply(child, &(struct wire_sign_reply){.token = work->token,
                                                  .refused = refused,
                                                  .verdict = (uint64_t)verdict});
}

/* Approve, make durable, sign, answer: in this order. False ends the child. */
static bool serve(struct child *child, const struct work *work)
{
    struct safety_record record = child->record;
    struct safety_step step = {&work->proposed, work->intents, work->n_intents, work->is_repair};
    uint32_t refused;
    enum safety_verdict verdict = safety_step(&record, &step, &refused);
    if (verdict != SAFETY_OK)
        return refuse(child, work, refused, verdict);

    enum apm_err err = write_record(child, &record);
    if (err != APM_OK) {
        LOG_ERROR("safety_file_not_written", F_STR("path", child->safety_path), F_ERR(err),
                  F_U64("counter", record.counter));
        return false;
    }
    child->record = record;

    struct sig sigs[SIGNATURES_MAX];
    uint32_t n_sigs = sign_all(child, work, sigs);
    return reply(child, &(struct wire_sign_reply){
                            .token = work->token,
                            .verdict = SAFETY_OK,
                            .sigs = span_of(sigs[0].b, n_sigs * sizeof(struct sig)),
                        });
}

/* What is no statement of the protocol can contradict none, and needs no record. */
static bool state(struct child *child, const struct wire_sign_statement *asked)
{
    struct sig signature;

    if (!signer_may_state(asked->statement)) {
        LOG_ERROR("sign_statement_unknown", F_U64("bytes", asked->statement.size));
        return false;
    }
    sign(child, asked->statement, &signature);
    return reply(child, &(struct wire_sign_reply){.token = asked->token,
                                                  .verdict = SAFETY_OK,
                                                  .sigs = span_of(signature.b, sizeof(signature))});
}

static bool answer(struct child *child, struct span request, struct work *work)
{
    struct wire_sign_statement asked;

    if (wire_decode_as(WIRE_sign_statement, request, &asked) == WIRE_OK)
        return state(child, &asked);
    if (read_work(request, work))
        return serve(child, work);
    LOG_ERROR("sign_request_malformed", F_U64("bytes", request.size));
    return false;
}

static void loop(struct child *child, struct work *work)
{
    for (;;) {
        ssize_t size = recv(child->socket, child->request, sizeof(child->request), 0);
        if (size < 0 && errno == EINTR)
            continue;
        if (size <= 0)
            return; /* the node closed it */
        if (!answer(child, span_of(child->request, (size_t)size), work))
            return;
    }
}

[[noreturn]] void signer_child_run(const struct signer_config *config, int socket, pid_t parent)
{
    struct child *child = mem_new(1, sizeof(*child));
    struct work *work = mem_new(1, sizeof(*work));
    child->socket = socket;
    child->safety_path = config->safety_path;
    child->chain = config->chain;

    ignore_signals();
    if (!harden(socket, parent)) {
        LOG_ERROR("signer_not_hardened", F_I64("errno", errno));
        _exit(EXIT_FAILURE);
    }
    if (config->program != nullptr && config->program[0] != 0)
        run_program(child, config);
    else if (start(child, config))
        loop(child, work);
    sodium_free(child->pair); /* wipes it */
    _exit(EXIT_FAILURE);
}
