#include "services/consensus/states/state_saver.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "common/platform/os/clock.h"
#include "common/platform/os/disk_room.h"
#include "common/platform/state/state_file.h"
#include "common/pure/base/must.h"
#include "common/pure/cert/cert.h"
#include "services/consensus/replica/replica_state.h"

/* About a tenth of a busy core. With less, the child would hold its copy for too long. */
constexpr int NICENESS = 10;
#define SIGNAL_BEGIN SIGUSR1

static_assert(APM_ERR_END <= 256, "the child's exit status is an enum apm_err");

/* ---- the child: another thread may have held any lock at the fork, so it takes none ---- */

/* Mapped, and mostly never touched. */
struct writing {
    const char *data_dir;
    struct state_draft draft;
    enum apm_err err;
    uint64_t size;
    uint32_t n_pieces;
    size_t debts_size;
    struct hash hashes[STATE_PIECES_MAX];
    uint8_t piece[STATE_PIECE_BYTES];
    uint8_t manifest[STATE_MANIFEST_BYTES_MAX];
    uint8_t debts[DEBTORS_MAX * DEBT_ITEM_BYTES];
};

/* The last of a disk is left to the journal and the database, which the votes need. */
static bool has_room(const struct writing *writing)
{
    struct disk_room room;

    return !disk_room_of(writing->draft.path.text, &room) || !disk_is_full(&room);
}

static bool put_piece(void *context, struct span piece)
{
    struct writing *writing = context;

    if (writing->n_pieces == STATE_PIECES_MAX)
        writing->err = APM_ERR_TOO_LARGE;
    else if (!has_room(writing))
        writing->err = APM_ERR_NO_SPACE;
    else
        writing->err = state_draft_put(&writing->draft, writing->n_pieces, piece);
    if (writing->err != APM_OK)
        return false;
    writing->hashes[writing->n_pieces++] = state_piece_hash(piece);
    writing->size += piece.size;
    return true;
}

static bool put_debts(void *context, struct span piece)
{
    struct writing *writing = context;

    MUST(piece.size <= sizeof(writing->debts) - writing->debts_size);
    memcpy(writing->debts + writing->debts_size, piece.data, piece.size);
    writing->debts_size += piece.size;
    return true;
}

static struct state_manifest make_manifest(struct writing *writing, const struct replica *replica)
{
    const struct wire_header *header = replica_header(replica);
    const struct wire_state_manifest record = {
        .chain = header->chain,
        .height = header->height,
        .block = header_id(header),
        .state_root = replica_state_root(replica),
        .time_ms = header->time_ms,
        .rules = header->rules_version,
        .size = writing->size,
        .pieces = span_of(writing->hashes, writing->n_pieces * sizeof(struct hash)),
    };
    size_t size =
        wire_encode(WIRE_state_manifest, &record, writing->manifest, sizeof(writing->manifest));
    struct state_manifest manifest;

    MUST(state_manifest_decode(span_of(writing->manifest, size), &manifest));
    return manifest;
}

static enum apm_err write_draft(struct writing *writing, const struct replica *replica)
{
    struct codec_sink sink = {writing->piece, sizeof(writing->piece), put_piece, writing};

    if (!replica_save(replica, &sink))
        return writing->err != APM_OK ? writing->err : APM_ERR_FAILED;
    sink.put = put_debts;
    MUST(replica_save_debts(replica, &sink));
    const struct state_manifest manifest = make_manifest(writing, replica);
    return state_draft_finish(&writing->draft, writing->data_dir, &manifest,
                              span_of(writing->debts, writing->debts_size));
}

static enum apm_err write_file(const struct replica *replica, const char *data_dir)
{
    struct writing *writing = mmap(nullptr, sizeof(*writing), PROT_READ | PROT_WRITE,
                                   MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);

    if (writing == MAP_FAILED)
        return APM_ERR_NO_MEMORY;
    writing->data_dir = data_dir;
    enum apm_err err = state_draft_open(data_dir, STATE_SAVER_DRAFT, false, &writing->draft);
    if (err != APM_OK)
        return err;
    err = write_draft(writing, replica);
    if (err != APM_OK)
        (void)unlink(writing->draft.path.text);
    return err;
}

/* If memory runs out, the kernel shall end this process and not the node. */
static void offer_to_oom_killer(void)
{
    int fd = open("/proc/self/oom_score_adj", O_WRONLY | O_CLOEXEC);

    if (fd < 0)
        return;
    (void)!write(fd, "1000", 4);
    (void)close(fd);
}

[[noreturn]] static void run_child(const struct replica *replica, const char *data_dir,
                                   pid_t parent, const sigset_t *begin)
{
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != parent)
        _exit(APM_ERR_FAILED);
    /* Locks and connections have to end when the node closes them. */
    closefrom(STDERR_FILENO + 1);
    (void)prctl(PR_SET_NAME, "apm2-saver");
    (void)signal(SIGXFSZ, SIG_IGN);
    offer_to_oom_killer();
    siginfo_t sent;
    while (sigwaitinfo(begin, &sent) < 0 || sent.si_pid != parent)
        continue;
    (void)!nice(NICENESS);
    _exit((int)write_file(replica, data_dir));
}

/* ---- the node's side ---- */

static enum apm_err fork_child(const struct replica *replica, const char *data_dir, pid_t *ret_pid)
{
    sigset_t begin, before;
    pid_t parent = getpid();

    /* Blocked before the fork, so that it waits for the child however early it is sent. */
    (void)sigemptyset(&begin);
    (void)sigaddset(&begin, SIGNAL_BEGIN);
    (void)pthread_sigmask(SIG_BLOCK, &begin, &before);
    pid_t pid = fork();
    if (pid == 0)
        run_child(replica, data_dir, parent, &begin);
    enum apm_err err = pid > 0           ? APM_OK
                       : errno == ENOMEM ? APM_ERR_NO_MEMORY
                                         : APM_ERR_NO_DESCRIPTORS;
    (void)pthread_sigmask(SIG_SETMASK, &before, nullptr);
    if (err == APM_OK)
        *ret_pid = pid;
    return err;
}

static void reap_killed(struct state_saver *saver)
{
    for (size_t i = 0; i < N_ELEMENTS(saver->killed); i++)
        if (saver->killed[i] != 0 && waitpid(saver->killed[i], nullptr, WNOHANG) != 0)
            saver->killed[i] = 0;
}

static void dismiss_waiting(struct state_saver *saver)
{
    size_t at = 0;

    reap_killed(saver);
    while (at + 1 < N_ELEMENTS(saver->killed) && saver->killed[at] != 0)
        at++;
    /* It was asleep and touches no disk, so it ends as soon as it gets a processor. */
    if (saver->killed[at] != 0)
        (void)waitpid(saver->killed[at], nullptr, 0);
    (void)kill(saver->waiting.pid, SIGKILL);
    saver->killed[at] = saver->waiting.pid;
    saver->waiting.pid = 0;
}

static void let_begin(struct state_saver *saver)
{
    if (saver->writing.pid != 0 || saver->waiting.pid == 0)
        return;
    saver->writing = saver->waiting;
    saver->writing.began_ms = clock_mono_ms();
    saver->waiting.pid = 0;
    (void)kill(saver->writing.pid, SIGNAL_BEGIN);
}

enum apm_err state_saver_begin(struct state_saver *saver, const struct replica *replica,
                               const char *data_dir)
{
    if (saver->waiting.pid != 0)
        dismiss_waiting(saver);
    saver->waiting.height = replica_height(replica);
    const uint64_t before_ms = clock_mono_ms();
    enum apm_err err = fork_child(replica, data_dir, &saver->waiting.pid);
    saver->waiting.pause_ms = clock_mono_ms() - before_ms;
    let_begin(saver);
    return err;
}

bool state_saver_reap(struct state_saver *saver, struct saver_result *ret_result)
{
    struct saver_child *child = &saver->writing;
    int status = 0;

    reap_killed(saver);
    let_begin(saver);
    pid_t ended = child->pid != 0 ? waitpid(child->pid, &status, WNOHANG) : 0;
    if (ended == 0)
        return false;
    bool has_exited = ended > 0 && WIFEXITED(status) && WEXITSTATUS(status) < APM_ERR_END;
    *ret_result = (struct saver_result){
        .height = child->height,
        .took_ms = clock_mono_ms() - child->began_ms,
        .pause_ms = child->pause_ms,
        .err = has_exited ? (enum apm_err)WEXITSTATUS(status) : APM_ERR_FAILED,
        .signal = WIFSIGNALED(status) ? WTERMSIG(status) : 0,
    };
    child->pid = 0;
    return true;
}

void state_saver_stop(struct state_saver *saver)
{
    if (saver->writing.pid != 0)
        (void)kill(saver->writing.pid, SIGKILL);
    if (saver->waiting.pid != 0)
        (void)kill(saver->waiting.pid, SIGKILL);
    *saver = (struct state_saver){0};
}
