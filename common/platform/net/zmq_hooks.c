#include "common/platform/net/zmq_hooks.h"

#include <dlfcn.h>
#include <errno.h>
#include <semaphore.h>
#include <sodium.h>
#include <stdatomic.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>
#include <zmq.h>

#include "common/platform/net/connection_kernel.h"
#include "common/platform/net/zmq_probe.h"
#include "common/platform/net/zmtp_filter.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/descriptors.h"
#include "common/platform/os/import_table.h"
#include "common/platform/os/mem.h"
#include "common/platform/os/thread.h"
#include "common/pure/base/must.h"

/* The kernel's default limit. A connection with a higher descriptor is refused. Only the pages that
 * are used take memory. */
constexpr int DESCRIPTORS_MAX = 1048576;
/* In an opened INITIATE they stand behind the client's key and its vouch (ZeroMQ RFC 26). */
#define PROPERTIES_AT (crypto_box_ZEROBYTES + 32 + 96)
#define DEALER_TYPE "\013Socket-Type\0\0\0\006DEALER"
constexpr int ZERO_COPY_RECV = 10; /* libzmq names it only among its drafts; 4.3.4 has it */
/* A context has a mailbox, and so has the socket that starts it. Each thread has a mailbox and a
 * poller. */
#define START_DESCRIPTORS(n_threads) (2u + 2u * (n_threads))

enum hook { HOOK_THREAD, HOOK_RECV, HOOK_SHARE_KEY, HOOK_COMMAND, HOOK_MESSAGE, HOOK_END };

/* ---- which threads are ours ---- */

static thread_local bool is_our_thread;
/* Only in the threads of the probe's context: a bit for each hook that libzmq has called. */
static thread_local atomic_uint *probed_hooks;

/* A thread that waits for libzmq to give it work. It frees this itself. */
struct spare_thread {
    pthread_t id;
    sem_t is_assigned;
    void *(*run)(void *); /* nullptr: it is not needed */
    void *argument;
    atomic_uint *probed_hooks;
};

struct spare_threads {
    struct spare_thread *threads[ZMQ_HOOKS_THREADS_MAX + 1];
    unsigned n;
};

/* Only while this thread starts a context. */
static thread_local struct spare_threads *spares;

static void note_call(enum hook hook)
{
    if (probed_hooks != nullptr)
        atomic_fetch_or(probed_hooks, 1u << hook);
}

static void *run_spare(void *argument)
{
    struct spare_thread *spare = argument;

    while (sem_wait(&spare->is_assigned) != 0)
        MUST(errno == EINTR);
    void *(*run)(void *) = spare->run;
    argument = spare->argument;
    is_our_thread = true;
    probed_hooks = spare->probed_hooks;
    (void)sem_destroy(&spare->is_assigned);
    free(spare);
    note_call(HOOK_THREAD);
    return run != nullptr ? run(argument) : nullptr;
}

static bool add_spare(struct spare_threads *threads, atomic_uint *probed)
{
    struct spare_thread *spare = mem_new(1, sizeof(*spare));

    spare->probed_hooks = probed;
    MUST(sem_init(&spare->is_assigned, 0, 0) == 0);
    if (!thread_start(&spare->id, run_spare, spare)) {
        free(spare);
        return false;
    }
    threads->threads[threads->n++] = spare;
    return true;
}

static pthread_t assign_spare(struct spare_threads *threads, void *(*run)(void *), void *argument)
{
    struct spare_thread *spare = threads->threads[--threads->n];
    pthread_t id = spare->id;

    spare->run = run;
    spare->argument = argument;
    MUST(sem_post(&spare->is_assigned) == 0);
    return id;
}

/* Our contexts get threads that we have started beforehand. That marks them for the filters, and
 * libzmq cannot fail to start one, upon which it would abort. */
static int create_thread(pthread_t *ret_id, const pthread_attr_t *attributes, void *(*run)(void *),
                         void *argument)
{
    if (spares == nullptr || spares->n == 0)
        return pthread_create(ret_id, attributes, run, argument);
    *ret_id = assign_spare(spares, run, argument);
    return 0;
}

/* ---- the process id ---- */

/* libzmq asks for it around each use of a mailbox, to notice a fork. */
static _Atomic pid_t process_id;

static void note_process_id(void)
{
    atomic_store(&process_id, getpid());
}

static pid_t recall_process_id(void)
{
    return atomic_load_explicit(&process_id, memory_order_relaxed);
}

/* ---- the alarm ---- */

static bool sees_accepts;
static int alarm_fd = -1; /* set before n_alarms leaves 0 */
static _Atomic uint64_t n_alarms;
static _Atomic uint64_t read_bytes;

static void ring_alarm(void)
{
    if (atomic_load(&n_alarms) == 0)
        return;
    atomic_fetch_add(&n_alarms, 1);
    (void)eventfd_write(alarm_fd, 1);
}

static void count_read(size_t size)
{
    if (atomic_fetch_add(&read_bytes, size) % ZMQ_HOOKS_ALARM_BYTES + size >= ZMQ_HOOKS_ALARM_BYTES)
        ring_alarm();
}

int zmq_hooks_open_alarm(void)
{
    if (alarm_fd >= 0 || !sees_accepts)
        return alarm_fd;
    alarm_fd = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    atomic_store(&n_alarms, alarm_fd >= 0);
    return alarm_fd;
}

uint64_t zmq_hooks_n_alarms(void)
{
    return atomic_load(&n_alarms);
}

uint64_t zmq_hooks_read_bytes(void)
{
    return atomic_load(&read_bytes);
}

/* ---- new connections ---- */

static _Atomic uint16_t client_port;
static _Atomic uint64_t n_unaccepted;

static bool is_local(int fd)
{
    int domain = 0;
    socklen_t size = sizeof(domain);

    return getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain, &size) == 0 && domain == AF_UNIX;
}

static bool is_within_share(int fd)
{
    const enum descriptor_user user = is_local(fd) ? DESCRIPTORS_OF_HOST
                                      : connection_port_of(fd) == atomic_load(&client_port)
                                          ? DESCRIPTORS_OF_CLIENTS
                                          : DESCRIPTORS_OF_VALIDATORS;

    return (uint64_t)fd < descriptors_ceiling(descriptors_limit(), user);
}

/* When descriptors run out, libzmq aborts at a Unix socket and spins at a TCP port. The probe is
 * exempt from the shares, because it also runs in programs that use their descriptors otherwise. */
static int accept_within_share(int listener, struct sockaddr *address, socklen_t *size, int flags)
{
    if (!is_our_thread)
        return accept4(listener, address, size, flags);
    const int fd = descriptors_accept(listener, address, size, flags);

    if (fd < 0 && !descriptors_have_run_out(errno))
        return -1;
    if (fd >= 0 && (probed_hooks != nullptr || is_within_share(fd))) {
        ring_alarm();
        return fd;
    }
    if (fd >= 0)
        (void)close(fd);
    atomic_fetch_add(&n_unaccepted, 1);
    errno = ECONNABORTED;
    return -1;
}

void zmq_hooks_set_client_port(uint16_t port)
{
    atomic_store(&client_port, port);
}

uint64_t zmq_hooks_take_unaccepted(void)
{
    return atomic_exchange(&n_unaccepted, 0);
}

/* ---- what stands outside the encryption ---- */

struct stream {
    ino_t inode;   /* tells a new connection from the last one with this descriptor */
    bool is_local; /* not filtered; the probe's connection does not count as local */
    struct zmtp_filter filter;
    _Atomic uint64_t received_bytes, lacking_bytes; /* any thread may read them */
};

/* By descriptor. Each is used by the one thread of libzmq that reads the connection. */
static struct stream streams[DESCRIPTORS_MAX];

struct arrival zmq_hooks_arrival(int fd)
{
    if (fd <= 0 || fd >= DESCRIPTORS_MAX)
        return (struct arrival){0, 0};
    return (struct arrival){streams[fd].received_bytes, streams[fd].lacking_bytes};
}

static bool allows(int fd, struct span bytes)
{
    struct stat status;

    if (fd >= DESCRIPTORS_MAX || fstat(fd, &status) != 0)
        return false;
    struct stream *stream = &streams[fd];
    if (stream->inode != status.st_ino) {
        /* Assigning the whole struct would not write its atomic members atomically. */
        stream->inode = status.st_ino;
        stream->is_local = probed_hooks == nullptr && is_local(fd);
        stream->filter = (struct zmtp_filter){0};
        stream->received_bytes = stream->lacking_bytes = 0;
    }
    note_call(HOOK_RECV);
    if (stream->is_local)
        return true;
    count_read(bytes.size);
    const bool is_allowed = zmtp_filter_allows(&stream->filter, bytes);
    stream->received_bytes += bytes.size;
    stream->lacking_bytes = stream->filter.body_bytes;
    return is_allowed;
}

static ssize_t filtered_recv(int fd, void *bytes, size_t size, int flags)
{
    ssize_t n = recv(fd, bytes, size, flags);

    if (n <= 0 || !is_our_thread || allows(fd, span_of(bytes, (size_t)n)))
        return n;
    errno = ECONNRESET;
    return -1;
}

/* ---- what stands inside it ---- */

/* libzmq calls it with the key that a server names in its WELCOME. For a key of small order, such
 * as 32 zero bytes, libsodium reports a failure, and libzmq 4.3.4 aborts: any server could end the
 * process that dials it. With a random key the handshake fails like any other that is wrong. */
static int share_key(unsigned char *shared, const unsigned char *public_key,
                     const unsigned char *secret)
{
    note_call(HOOK_SHARE_KEY);
    if (crypto_box_beforenm(shared, public_key, secret) != 0)
        randombytes_buf(shared, crypto_box_BEFORENMBYTES);
    return 0;
}

/* What a DEALER says of itself in its INITIATE: its type, and perhaps an empty identity. */
static bool is_plain_dealer(const unsigned char *properties, size_t size)
{
    static const char type[] = DEALER_TYPE, all[] = DEALER_TYPE "\010Identity\0\0\0\0";

    return (size == sizeof(type) - 1 || size == sizeof(all) - 1) &&
           memcmp(properties, all, size) == 0;
}

/* Refuses all other properties. libzmq keeps them in 27 times their bytes. It aborts if a client
 * has named an identity that it later gives to another, and it never frees the messages of a client
 * whose identity was taken already. */
/* NOLINTNEXTLINE(readability-function-size): libsodium's parameters */
static int open_command(unsigned char *plain, const unsigned char *box, unsigned long long size,
                        const unsigned char *nonce, const unsigned char *public_key,
                        const unsigned char *secret)
{
    static const char initiate[] = "CurveZMQINITIATE";

    if (crypto_box_open(plain, box, size, nonce, public_key, secret) != 0)
        return -1;
    if (!is_our_thread || memcmp(nonce, initiate, sizeof(initiate) - 1) != 0)
        return 0;
    note_call(HOOK_COMMAND);
    return size > PROPERTIES_AT && is_plain_dealer(plain + PROPERTIES_AT, size - PROPERTIES_AT)
               ? 0
               : -1;
}

/* A message's first byte repeats the frame's flags, and libzmq obeys both. */
static int open_message(unsigned char *plain, const unsigned char *box, unsigned long long size,
                        const unsigned char *nonce, const unsigned char *shared)
{
    note_call(HOOK_MESSAGE);
    if (crypto_box_open_easy_afternm(plain, box, size, nonce, shared) != 0)
        return -1;
    return !is_our_thread || (size > crypto_box_MACBYTES && plain[0] == 0) ? 0 : -1;
}

/* ---- setting them ---- */

static const struct {
    const char *name;
    void *replacement;
} hooks[HOOK_END] = {
    [HOOK_THREAD] = {"pthread_create", (void *)create_thread},
    [HOOK_RECV] = {"recv", (void *)filtered_recv},
    [HOOK_SHARE_KEY] = {"crypto_box_beforenm", (void *)share_key},
    [HOOK_COMMAND] = {"crypto_box_open", (void *)open_command},
    [HOOK_MESSAGE] = {"crypto_box_open_easy_afternm", (void *)open_message},
};

static enum import_result imports[HOOK_END];
static atomic_bool is_proved;

/* A text that lies in libzmq. A function's address may be a stub in the program instead. */
static const void *inside_libzmq(void)
{
    return zmq_strerror(ETERM);
}

/* Otherwise it shares its import table with other code, perhaps with these hooks. */
static bool is_libzmq_shared(void)
{
    return strncmp(import_table_soname(inside_libzmq()), "libzmq", strlen("libzmq")) == 0;
}

/* The filters do not depend on these, so a libzmq that does not import them is no error. */
static void set_optional_hooks(void)
{
    note_process_id();
    if (pthread_atfork(nullptr, nullptr, note_process_id) == 0)
        (void)import_table_replace(inside_libzmq(), "getpid", (void *)recall_process_id);
    (void)import_table_replace(inside_libzmq(), "poll", (void *)descriptors_poll);
    sees_accepts = import_table_replace(inside_libzmq(), "accept4", (void *)accept_within_share) ==
                   IMPORT_REPLACED;
}

__attribute__((constructor)) static void set_hooks(void)
{
    if (!is_libzmq_shared())
        return;
    set_optional_hooks();
    for (enum hook hook = 0; hook < HOOK_END; hook++)
        imports[hook] =
            import_table_replace(inside_libzmq(), hooks[hook].name, hooks[hook].replacement);
}

static enum apm_err refuse(struct error_detail *ret_detail, const char *cause, const char *name)
{
    Dl_info library = {.dli_fname = nullptr};
    bool is_named = dladdr(inside_libzmq(), &library) != 0 && library.dli_fname != nullptr;

    return explain(ret_detail, APM_ERR_ZMQ_UNSUPPORTED,
                   "libzmq %s%s; use a shared libzmq 4.3 built with libsodium, such as Debian's "
                   "or conda-forge's, in place of %s",
                   cause, name, is_named ? library.dli_fname : "this one");
}

/* ---- contexts ---- */

static void end_context(void *context)
{
    while (zmq_ctx_term(context) != 0)
        MUST(errno == EINTR);
}

static enum apm_err lack_descriptors(struct error_detail *ret_detail)
{
    return explain(ret_detail, APM_ERR_NO_DESCRIPTORS,
                   "too few file descriptors are free to start ZeroMQ; close some, or raise the "
                   "limit (ulimit -n)");
}

/* libzmq starts its threads with a context's first socket. */
static enum apm_err start_context(void *context, struct spare_threads *threads,
                                  struct error_detail *ret_detail)
{
    /* With zero copy each message, however small, can keep a buffer of 8 KiB. */
    if (zmq_ctx_set(context, ZMQ_IO_THREADS, (int)threads->n - 1) != 0 ||
        zmq_ctx_set(context, ZERO_COPY_RECV, 0) != 0)
        return refuse(ret_detail, "is too old: it lacks ", "ZMQ_ZERO_COPY_RECV");
    spares = threads;
    void *first = zmq_socket(context, ZMQ_PAIR);
    spares = nullptr;
    if (first == nullptr)
        return lack_descriptors(ret_detail);
    (void)zmq_close(first);
    return threads->n == 0 ? APM_OK
                           : refuse(ret_detail, "bypasses our hook for ", hooks[HOOK_THREAD].name);
}

static enum apm_err new_context(unsigned n_io_threads, atomic_uint *probed, void **ret_context,
                                struct error_detail *ret_detail)
{
    unsigned n_threads = n_io_threads + 1; /* one more closes the sockets */
    struct spare_threads threads = {.n = 0};
    void *context = nullptr;
    enum apm_err err = APM_OK;

    while (threads.n < n_threads && err == APM_OK) {
        if (!add_spare(&threads, probed))
            err = explain(ret_detail, APM_ERR_NO_DESCRIPTORS,
                          "no thread can be started for ZeroMQ; raise the limit on processes "
                          "(ulimit -u, or the container's) or on memory (ulimit -v)");
    }
    if (err == APM_OK) {
        context = descriptors_are_free(START_DESCRIPTORS(n_threads)) ? zmq_ctx_new() : nullptr;
        err = context != nullptr ? start_context(context, &threads, ret_detail)
                                 : lack_descriptors(ret_detail);
    }
    while (threads.n > 0)
        MUST(pthread_join(assign_spare(&threads, nullptr, nullptr), nullptr) == 0);
    if (err == APM_OK)
        *ret_context = context;
    else if (context != nullptr)
        end_context(context);
    return err;
}

/* ---- the proof ---- */

static enum apm_err check_imports(struct error_detail *ret_detail)
{
    if (!is_libzmq_shared())
        return refuse(ret_detail, "is linked statically, so its input cannot be filtered", "");
    if (!zmq_has("curve"))
        return refuse(ret_detail, "was built without CURVE encryption", "");
    for (enum hook hook = 0; hook < HOOK_END; hook++) {
        if (imports[hook] == IMPORT_MISSING)
            return refuse(ret_detail, "cannot be filtered, because it does not import ",
                          hooks[hook].name);
        if (imports[hook] == IMPORT_PROTECTED)
            return explain(ret_detail, APM_ERR_ZMQ_UNSUPPORTED,
                           "libzmq cannot be filtered, because the system does not allow its "
                           "import table to be changed; allow mprotect for this process");
    }
    return APM_OK;
}

static enum apm_err judge(enum zmq_probe_result result, unsigned called,
                          struct error_detail *ret_detail)
{
    switch (result) {
    case ZMQ_PROBE_NO_DESCRIPTORS:
        return lack_descriptors(ret_detail);
    case ZMQ_PROBE_NO_SOCKET:
        return explain(ret_detail, APM_ERR_ZMQ_UNSUPPORTED,
                       "the filter for libzmq cannot be tested, because no Unix socket can be "
                       "opened; allow AF_UNIX for this process");
    case ZMQ_PROBE_BROKEN:
        return refuse(ret_detail, "cannot complete an encrypted connection to itself", "");
    case ZMQ_PROBE_ACCEPTED:
    case ZMQ_PROBE_REFUSED:
        break;
    }
    for (enum hook hook = 0; hook < HOOK_END; hook++) {
        if ((called & 1u << hook) == 0)
            return refuse(ret_detail, "bypasses our hook for ", hooks[hook].name);
    }
    return result == ZMQ_PROBE_REFUSED
               ? APM_OK
               : refuse(ret_detail, "accepts a message that our filter refuses", "");
}

/* It takes no lock, which a fork could inherit. Threads that come at once each run the probe. */
enum apm_err zmq_hooks_check(struct error_detail *ret_detail)
{
    atomic_uint called = 0;
    void *context = nullptr;

    if (atomic_load(&is_proved))
        return APM_OK;
    enum apm_err err = check_imports(ret_detail);
    if (err == APM_OK)
        err = new_context(1, &called, &context, ret_detail);
    if (err != APM_OK)
        return err;
    enum zmq_probe_result result = zmq_probe(context);
    end_context(context);
    err = judge(result, atomic_load(&called), ret_detail);
    if (err == APM_OK)
        atomic_store(&is_proved, true);
    return err;
}

enum apm_err zmq_hooks_context_new(unsigned n_io_threads, void **ret_context,
                                   struct error_detail *ret_detail)
{
    MUST(n_io_threads >= 1 && n_io_threads <= ZMQ_HOOKS_THREADS_MAX);
    enum apm_err err = zmq_hooks_check(ret_detail);

    return err == APM_OK ? new_context(n_io_threads, nullptr, ret_context, ret_detail) : err;
}

/* No other context of ours has zero copy turned off. */
bool zmq_hooks_hold_for(void *context)
{
    return zmq_ctx_get(context, ZERO_COPY_RECV) == 0;
}
