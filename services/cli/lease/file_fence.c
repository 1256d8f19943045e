#include "services/cli/lease/file_fence.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "common/platform/os/file.h"
#include "common/pure/event/event.h"

#define FENCE_FILE ".apm2-fence"
/* The token with leading zeros, twice: a write that a power cut tore shows. */
constexpr int TOKEN_DIGITS = 20;
constexpr int FILE_BYTES = 2 * TOKEN_DIGITS + 2;

struct fence {
    char path[4096];
    int fd;
    uint64_t newest;      /* 0: none was used */
    const char *resource; /* that the token was granted for; "": not known */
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

static enum apm_err load(struct fence *fence, struct command_error *error)
{
    char text[FILE_BYTES + EVENT_RESOURCE_MAX + 1] = "";
    ssize_t size = pread(fence->fd, text, sizeof(text) - 1, 0);
    const char *resource = text + FILE_BYTES;

    if (size < 0)
        return fail(fence, error);
    fence->newest = 0;
    if (size > FILE_BYTES && fence->resource[0] != 0 && strcmp(resource, fence->resource) != 0)
        return command_fail(error, APM_ERR_REJECTED,
                            "%s is for leases on %s, and this one is on %s", fence->path, resource,
                            fence->resource);
    if (size == 0 || parse(text, &fence->newest))
        return APM_OK;
    (void)command_fail(error, APM_ERR_CORRUPT, "%s does not hold a token", fence->path);
    command_hint(error, "look which lease is in force, and remove the file");
    return APM_ERR_CORRUPT;
}

static enum apm_err save(struct fence *fence, uint64_t token, struct command_error *error)
{
    char text[FILE_BYTES + EVENT_RESOURCE_MAX + 1];
    unsigned long long value = token;
    int size = snprintf(text, sizeof(text), "%0*llu %0*llu\n%s", TOKEN_DIGITS, value, TOKEN_DIGITS,
                        value, fence->resource);

    if (size >= (int)sizeof(text) || pwrite(fence->fd, text, (size_t)size, 0) != size ||
        fsync(fence->fd) != 0)
        return fail(fence, error);
    fence->newest = token;
    return APM_OK;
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
    while (err == APM_OK && fence->newest < token) {
        err = lock(fence, LOCK_EX, error);
        if (err == APM_OK)
            err = load(fence, error);
        if (err == APM_OK && fence->newest < token)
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

/* Their servers take the lock from a host that is silent for a while, and the host's programs go on
 * writing when it wakes. Users on a single host are still kept apart, so this is no refusal. */
static void warn_of_network(const struct fence *fence, const char *dir)
{
    static const struct {
        uint32_t type;
        const char *name;
    } shared[] = {
        {NFS_SUPER_MAGIC, "NFS"},  {SMB_SUPER_MAGIC, "SMB"},     {SMB2_SUPER_MAGIC, "SMB"},
        {CIFS_SUPER_MAGIC, "SMB"}, {CEPH_SUPER_MAGIC, "CephFS"}, {AFS_FS_MAGIC, "AFS"},
        {AFS_SUPER_MAGIC, "AFS"},  {V9FS_MAGIC, "9P"},           {FUSE_SUPER_MAGIC, "FUSE"},
    };
    struct statfs status;

    if (fstatfs(fence->fd, &status) != 0)
        return;
    for (size_t i = 0; i < N_ELEMENTS(shared); i++)
        if ((uint32_t)status.f_type == shared[i].type)
            (void)fprintf(stderr,
                          "warning: \"%s\" is on %s, where the fence does not keep out a former "
                          "holder on another host. Run all fenced commands on one host, such as "
                          "the file server.\n",
                          dir, shared[i].name);
}

enum apm_err file_fence_enter(const char *dir, uint64_t token, struct command_error *ret_error)
{
    const char *resource = getenv("APM2_LEASE_RESOURCE");
    struct fence fence = {.fd = -1, .resource = resource != nullptr ? resource : ""};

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
    if (err == APM_OK)
        warn_of_network(&fence, dir);
    else
        (void)close(fence.fd);
    return err;
}
