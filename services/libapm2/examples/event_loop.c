/* Waits for "jobs/leader" in an event loop, and leads for a second unless the lease is lost.
 * Build: cc event_loop.c $(pkg-config --cflags --libs apm2) */
#include <apm2.h>
#include <poll.h>
#include <stdio.h>

static bool lead(struct apm2_session *session, struct apm2_error_detail *why)
{
    const struct apm2_lease_options options = {
        .size = sizeof(options), .resource = "jobs/leader", .wait_ms = APM2_FOREVER};
    struct pollfd item = {.fd = apm2_session_fd(session), .events = POLLIN};
    struct apm2_call *take = nullptr, *loss = nullptr;
    struct apm2_held *lease = nullptr;
    bool is_good = apm2_call_take(session, &options, &take, why);

    /* A real loop also polls the program's own descriptors here. */
    while (is_good && poll(&item, 1, lease != nullptr ? 1000 : -1) != 0) {
        for (struct apm2_call *done; is_good && (done = apm2_session_next(session)) != nullptr;) {
            is_good = apm2_call_result(done, why); /* for `loss`: false, with LEASE_LOST */
            if (is_good && done == take) {
                lease = apm2_call_held(take);
                (void)printf("leading with token %llu\n",
                             (unsigned long long)apm2_held_token(lease));
                is_good = apm2_call_loss(lease, &loss, why);
            }
        }
    }
    apm2_call_close(&take); /* if it still waits, it leaves the queue */
    apm2_call_close(&loss);
    (void)apm2_lease_release(&lease, nullptr);
    return is_good;
}

int main(int argc, char **argv)
{
    struct apm2_error_detail why;
    struct apm2_session *session = nullptr;

    if (argc != 3) {
        (void)fprintf(stderr, "usage: event_loop GENESIS KEY\n");
        return 64;
    }
    bool is_good = apm2_session_open(argv[1], argv[2], &session, &why) && lead(session, &why);
    if (!is_good)
        (void)fprintf(stderr, "%s: %s\n", why.error, why.text);
    apm2_session_close(&session);
    return is_good ? 0 : 1;
}
