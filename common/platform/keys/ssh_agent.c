/* Talks to the agent's socket within a deadline, and finds out why the agent did not sign. */
#include "common/platform/keys/ssh_agent.h"

#include <endian.h>
#include <errno.h>
#include <poll.h>
#include <sodium.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "common/platform/keys/ssh_agent_wire.h"
#include "common/pure/base/ssh_key.h"
#include "common/platform/os/clock.h"
#include "common/platform/os/mem.h"
#include "common/pure/base/must.h"
#include "common/pure/base/quantity.h"
#include "common/pure/cert/cert.h"

/* OpenSSH has the same limit. */
#define REPLY_BYTES_MAX (256u * KIB)
/* A write has 30 s by default, of which some must remain for the cluster. */
constexpr unsigned TIMEOUT_DEFAULT_MS = 20000;
constexpr unsigned NOTE_AFTER_MS = 2000;
constexpr int POLL_MS = 100;
/* After a time-out, the signatures that were waiting behind it fail at once for this long. */
constexpr unsigned GIVEN_UP_MS = 2000;
#define START_ONE "start one and add your key: eval \"$(ssh-agent)\"; ssh-add"

static _Atomic uint64_t limit_ms = TIMEOUT_DEFAULT_MS;
static _Atomic uint64_t given_up_until_ms;

struct conversation {
    int fd;
    uint64_t began_ms;
    bool has_noted;
    uint8_t *reply;
    uint32_t reply_size;
    struct error_detail *detail;
};

void ssh_agent_set_timeout(uint64_t timeout_ms)
{
    limit_ms = timeout_ms;
}

static enum apm_err fail_silent(struct error_detail *detail)
{
    return explain(detail, APM_ERR_KEY_FILE,
                   "ssh-agent did not answer within %s; if it asks you to confirm, allow more time "
                   "with --timeout, and otherwise check it with: ssh-add -l",
                   duration_roughly(limit_ms).text);
}

static enum apm_err fail_garbled(struct error_detail *detail)
{
    return explain(detail, APM_ERR_KEY_FILE,
                   "ssh-agent closed the connection or gave no valid answer; check SSH_AUTH_SOCK "
                   "with: ssh-add -l");
}

static enum apm_err dial(struct conversation *self)
{
    const char *path = getenv("SSH_AUTH_SOCK");
    struct sockaddr_un address = {.sun_family = AF_UNIX};

    if (path == nullptr || path[0] == 0)
        return explain(
            self->detail, APM_ERR_KEY_FILE,
            "an SSH key signs through ssh-agent, but SSH_AUTH_SOCK is not set; " START_ONE);
    if (strlen(path) >= sizeof(address.sun_path))
        return explain(self->detail, APM_ERR_KEY_FILE,
                       "SSH_AUTH_SOCK is too long for the socket of an ssh-agent; " START_ONE);
    memcpy(address.sun_path, path, strlen(path) + 1);
    self->fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    if (self->fd < 0 || connect(self->fd, (struct sockaddr *)&address, sizeof(address)) != 0)
        return explain(self->detail, APM_ERR_KEY_FILE,
                       "no ssh-agent answers at SSH_AUTH_SOCK=%s: %s; " START_ONE, path,
                       strerror(errno));
    return APM_OK;
}

/* Waits a little for more of the reply. Returns false if the time is over. */
static bool await_reply(struct conversation *self)
{
    const uint64_t waited_ms = clock_mono_ms() - self->began_ms;

    if (waited_ms >= limit_ms) {
        given_up_until_ms = clock_mono_ms() + GIVEN_UP_MS;
        return false;
    }
    if (waited_ms >= NOTE_AFTER_MS && !self->has_noted && isatty(STDERR_FILENO) == 1) {
        (void)fprintf(stderr, "apm2: waiting for ssh-agent, which may be asking you to confirm\n");
        self->has_noted = true;
    }
    (void)poll(&(struct pollfd){.fd = self->fd, .events = POLLIN}, 1, POLL_MS);
    return true;
}

static enum apm_err receive(struct conversation *self, void *out, size_t size)
{
    for (size_t done = 0; done < size;) {
        const ssize_t n = read(self->fd, (uint8_t *)out + done, size - done);
        if (n > 0)
            done += (size_t)n;
        else if (n == 0 || (errno != EAGAIN && errno != EINTR))
            return fail_garbled(self->detail);
        else if (!await_reply(self))
            return fail_silent(self->detail);
    }
    return APM_OK;
}

/* A request is much smaller than the socket's buffer, so sending never has to wait. */
static enum apm_err ask(struct conversation *self, struct span request)
{
    uint32_t length = 0;

    if (send(self->fd, request.data, request.size, MSG_NOSIGNAL) != (ssize_t)request.size)
        return fail_garbled(self->detail);
    const enum apm_err err = receive(self, &length, sizeof(length));
    if (err != APM_OK)
        return err;
    self->reply_size = be32toh(length);
    if (self->reply_size == 0 || self->reply_size > REPLY_BYTES_MAX)
        return fail_garbled(self->detail);
    self->reply = mem_resize(self->reply, self->reply_size);
    return receive(self, self->reply, self->reply_size);
}

/* The agent gives no reason for a refusal, but its list of keys tells most of them apart. */
static enum apm_err explain_refusal(struct conversation *self, const struct key *key)
{
    const struct ssh_key_blob blob = ssh_key_blob_of(key);
    uint8_t digest[crypto_hash_sha256_BYTES];
    char fingerprint[2 * sizeof(digest)];
    const enum apm_err err = ask(self, SSH_AGENT_LIST_REQUEST);

    if (err != APM_OK)
        return err;
    (void)crypto_hash_sha256(digest, blob.bytes, sizeof(blob));
    (void)sodium_bin2base64(fingerprint, sizeof(fingerprint), digest, sizeof(digest),
                            sodium_base64_VARIANT_ORIGINAL_NO_PADDING);
    switch (ssh_agent_read_list(span_of(self->reply, self->reply_size), key)) {
    case SSH_AGENT_EMPTY:
        return explain(self->detail, APM_ERR_KEY_FILE,
                       "ssh-agent is locked or holds no keys; unlock it with `ssh-add -X`, or add "
                       "your key with `ssh-add`");
    case SSH_AGENT_LACKS_KEY:
        return explain(self->detail, APM_ERR_KEY_FILE,
                       "ssh-agent does not hold the key SHA256:%s; add it with `ssh-add FILE`, or "
                       "name a key that `ssh-add -L` lists",
                       fingerprint);
    case SSH_AGENT_HAS_KEY:
        return explain(self->detail, APM_ERR_KEY_FILE,
                       "ssh-agent refused to sign with the key SHA256:%s; confirm its question, or "
                       "add the key again without the restrictions of `ssh-add -c` or `-h`",
                       fingerprint);
    case SSH_AGENT_NO_LIST:
        break;
    }
    return fail_garbled(self->detail);
}

static enum apm_err ask_to_sign(struct conversation *self, const struct key *key,
                                struct span statement, struct sig *ret_sig)
{
    const size_t size = SSH_AGENT_SIGN_OVERHEAD + statement.size;
    uint8_t *request = mem_new(size, 1);
    struct sig sig;

    ssh_agent_write_sign(key, statement, request);
    const enum apm_err err = ask(self, span_of(request, size));
    free(request);
    if (err != APM_OK)
        return err;
    if (!ssh_agent_read_signature(span_of(self->reply, self->reply_size), &sig))
        return explain_refusal(self, key);
    if (!sig_check_ed25519(key, statement, &sig))
        return explain(self->detail, APM_ERR_KEY_FILE,
                       "ssh-agent returned a wrong signature; test it with: ssh-add -T KEY.pub");
    *ret_sig = sig;
    return APM_OK;
}

enum apm_err ssh_agent_sign(const struct key *key, struct span statement, struct sig *ret_sig,
                            struct error_detail *ret_detail)
{
    struct conversation self = {.fd = -1, .began_ms = clock_mono_ms(), .detail = ret_detail};
    enum apm_err err = self.began_ms < given_up_until_ms ? fail_silent(ret_detail) : dial(&self);

    if (err == APM_OK)
        err = ask_to_sign(&self, key, statement, ret_sig);
    if (self.fd >= 0)
        (void)close(self.fd);
    free(self.reply);
    return err;
}

bool sign_pair_has_secret(const struct sign_pair *pair)
{
    return sodium_is_zero(pair->secret, sizeof(pair->secret)) == 0;
}

enum apm_err sign_pair_sign(const struct sign_pair *pair, struct span statement,
                            struct sig *ret_sig, struct error_detail *ret_detail)
{
    if (!sign_pair_has_secret(pair))
        return ssh_agent_sign(&pair->public_key, statement, ret_sig, ret_detail);
    MUST(crypto_sign_detached(ret_sig->b, nullptr, statement.data, statement.size, pair->secret) ==
         0);
    return APM_OK;
}
