#include "services/cli/ops/lease/file_fence.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "common/platform/os/file.h"
#include "common/pure/event/event.h"
#include "services/cli/ops/lease/fence_host.h"

#define FENCE_FILE ".apm2-fence"
/* The token with leading zeros, twice: a write that a power cut tore shows. */
constexpr int TOKEN_DIGITS = 20;
constexpr int HEAD_BYTES = 2 * TOKEN_DIGITS + 2;

/* What a token was granted for. Tokens are comparable only if all of these are the same. */
static const struct {
    const char *variable, *words;
} origins[] = {{"APM2_LEASE_RESOURCE", "on"},
               {"APM2_LEASE_NAMESPACE", "in the namespace"},
               {"APM2_LEASE_CLUSTER", "of the cluster"}};

/* In the file, these texts follow the token in this order, each ended by a zero byte or by the
 * file's end. An empty or missing one is not known. */
struct fence_use {
    char origin[N_ELEMENTS(origins)][EVENT_RESOURCE_MAX + 1];
    struct fence_host host;
};

constexpr size_t FILE_BYTES_MAX = HEAD_BYTES + sizeof(struct fence_use);

struct fence {
    char path[4096];
    int fd;
    uint64_t newest; /* 0: none was used */
    struct fence_use stored, own;
};

static enum apm_err fail(const struct fence *fence, struct command_error *error)
{
    return command_fail(error, file_err(errno), "%s: %s", fence->path, strerrordesc_np(errno));
}

static bool parse(const char *text, uint64_t *ret_token)
{
    char *end = nullptr;

    if (memcmp(text, text + TOKEN_DIGITS + 1, TOKEN_DIGITS) != 0 || text[TOKEN_DIGITS] != ' ')
        return false;
    *ret_token = strtoull(text, &end, 10);
    return end == text + TOKEN_DIGITS;
}

/* Returns what follows it. */
static const char *take_text(const char *at, const char *end, char *ret_text, size_t capacity)
{
    const size_t size = at < end ? strlen(at) : 0, kept = min_u64(size, capacity - 1);

    memcpy(ret_text, at, kept);
    ret_text[kept] = 0;
    return at < end ? at + size + 1 : end;
}

static void parse_use(const char *at, const char *end, struct fence_use *ret_use)
{
    for (size_t i = 0; i < N_ELEMENTS(origins); i++)
        at = take_text(at, end, ret_use->origin[i], sizeof(ret_use->origin[i]));
    at = take_text(at, end, ret_use->host.boot, FENCE_HOST_TEXT_BYTES);
    at = take_text(at, end, ret_use->host.name, FENCE_HOST_TEXT_BYTES);
    (void)take_text(at, end, ret_use->host.network, FENCE_HOST_TEXT_BYTES);
}

static enum apm_err check_use(const struct fence *fence, struct command_error *error)
{
    const struct fence_host *host = &fence->own.host, *earlier = &fence->stored.host;

    for (size_t i = 0; i < N_ELEMENTS(origins); i++) {
        const char *stored = fence->stored.origin[i], *own = fence->own.origin[i];
        if (stored[0] != 0 && own[0] != 0 && strcmp(stored, own) != 0)
            return command_fail(error, APM_ERR_REJECTED,
                                "%s is for leases %s %s, and this one is %s %s", fence->path,
                                origins[i].words, stored, origins[i].words, own);
    }
    if (fence_host_may_follow(host, earlier))
        return APM_OK;
    (void)command_fail(error, APM_ERR_REJECTED,
                       "%s is used by another host, %s, and a lock on %s does not keep two hosts "
                       "apart: run all fenced commands there",
                       fence->path,
                       earlier->name[0] != 0 ? earlier->name : "or by this one before a reboot",
                       host->network[0] != 0 ? host->network : earlier->network);
    command_hint(error, "to move the fence here, stop all its users and remove the file; in a "
                        "container, set APM2_FENCE_HOST to its host's name");
    return error->err;
}

static enum apm_err load(struct fence *fence, struct command_error *error)
{
    char text[FILE_BYTES_MAX + 1] = "";
    ssize_t size = pread(fence->fd, text, sizeof(text) - 1, 0);

    if (size < 0)
        return fail(fence, error);
    fence->newest = 0;
    parse_use(text + HEAD_BYTES, text + size, &fence->stored);
    if (size == 0 || parse(text, &fence->newest))
        return check_use(fence, error);
    (void)command_fail(error, APM_ERR_CORRUPT, "%s does not hold a token", fence->path);
    command_hint(error, "look which lease is in force, and remove the file");
    return APM_ERR_CORRUPT;
}

/* What this user does not know stays as it is stored. */
static char *put_text(char *at, const char *own, const char *stored)
{
    return stpcpy(at, own[0] != 0 ? own : stored) + 1;
}

static enum apm_err save(struct fence *fence, uint64_t token, struct command_error *error)
{
    const struct fence_use *own = &fence->own, *stored = &fence->stored;
    const bool is_same_boot = strcmp(own->host.boot, stored->host.boot) == 0;
    const unsigned long long value = token;
    char text[FILE_BYTES_MAX], *at = text + HEAD_BYTES;

    (void)snprintf(text, sizeof(text), "%0*llu %0*llu\n", TOKEN_DIGITS, value, TOKEN_DIGITS, value);
    for (size_t i = 0; i < N_ELEMENTS(origins); i++)
        at = put_text(at, own->origin[i], stored->origin[i]);
    at = put_text(at, own->host.boot, "");
    at = put_text(at, own->host.name, is_same_boot ? stored->host.name : "");
    at = put_text(at, own->host.network, "");
    if (pwrite(fence->fd, text, (size_t)(at - text), 0) != at - text ||
        ftruncate(fence->fd, at - text) != 0 || fsync(fence->fd) != 0)
        return fail(fence, error);
    fence->newest = token;
    return APM_OK;
}

/* Writing needs the lock alone, for which a step within a step would wait for ever. So a user of
 * the newest token writes only if the file names no host yet. */
static bool must_save(const struct fence *fence, uint64_t token)
{
    const struct fence_host *own = &fence->own.host, *stored = &fence->stored.host;
    const bool adds_host =
        stored->boot[0] == 0 && stored->name[0] == 0 && (own->boot[0] != 0 || own->name[0] != 0);

    return fence->newest < token ||
           (fence->newest == token && adds_host && (token == 0 || own->network[0] != 0));
}

static enum apm_err lock(const struct fence *fence, int kind, struct command_error *error)
{
    while (flock(fence->fd, kind) != 0) {
        if (errno != EINTR)
            return fail(fence, error);
    }
    return APM_OK;
}

/* With the shared lock held, the newest token is ours, or newer. */
static enum apm_err enter(struct fence *fence, uint64_t token, struct command_error *error)
{
    enum apm_err err = lock(fence, LOCK_SH, error);
    if (err == APM_OK)
        err = load(fence, error);
    while (err == APM_OK && must_save(fence, token)) {
        err = lock(fence, LOCK_EX, error);
        if (err == APM_OK)
            err = load(fence, error);
        if (err == APM_OK && must_save(fence, token))
            err = save(fence, token, error);
        /* Another process may have the lock in between, so what it wrote is read. */
        if (err == APM_OK)
            err = lock(fence, LOCK_SH, error);
        if (err == APM_OK)
            err = load(fence, error);
    }
    return err;
}

/* A lock on a file that was replaced or removed meanwhile keeps nobody out. */
static bool is_in_place(const struct fence *fence)
{
    struct stat locked, named;

    return fstat(fence->fd, &locked) == 0 && stat(fence->path, &named) == 0 &&
           locked.st_dev == named.st_dev && locked.st_ino == named.st_ino;
}

enum apm_err file_fence_enter(const char *dir, uint64_t token, struct command_error *ret_error)
{
    struct fence fence = {.fd = -1};

    for (size_t i = 0; i < N_ELEMENTS(origins); i++) {
        const char *given = getenv(origins[i].variable);
        (void)snprintf(fence.own.origin[i], sizeof(fence.own.origin[i]), "%s",
                       given != nullptr ? given : "");
    }
    if (snprintf(fence.path, sizeof(fence.path), "%s/" FENCE_FILE, dir) >= (int)sizeof(fence.path))
        return command_fail(ret_error, APM_ERR_USAGE, "%s: path too long", dir);
    enum apm_err err = APM_OK;
    do {
        if (fence.fd >= 0)
            (void)close(fence.fd);
        /* Stays open in the program that is run: it has no O_CLOEXEC. */
        fence.fd = open(fence.path, O_RDWR | O_CREAT, 0660);
        if (fence.fd < 0)
            return fail(&fence, ret_error);
        fence.own.host = fence_host_of(fence.fd);
        err = enter(&fence, token, ret_error);
    } while (err == APM_OK && !is_in_place(&fence));
    if (err == APM_OK && fence.newest > token) {
        err = command_fail(
            ret_error, APM_ERR_LEASE_LOST,
            "the lease with token %llu is over: the directory \"%s\" has seen the newer token %llu",
            (unsigned long long)token, dir, (unsigned long long)fence.newest);
        /* Shows that grant. If there is none, the file is wrong. */
        command_hint(ret_error, "apm2 event get --token %llu  # add the lease's --namespace",
                     (unsigned long long)fence.newest);
    }
    if (err != APM_OK)
        (void)close(fence.fd);
    return err;
}
