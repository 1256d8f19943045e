/* Holds "jobs/report" while it works. Build: cc lease.c $(pkg-config --cflags --libs apm2) */
#include <apm2.h>
#include <stdio.h>

int main(int argc, char **argv)
{
    struct apm2_error_detail why;
    struct apm2_session *session = nullptr;
    struct apm2_held *lease = nullptr;
    const struct apm2_wish wish = {.resource = "jobs/report", .wait_ms = 60000};

    if (argc != 3) {
        (void)fprintf(stderr, "usage: lease GENESIS KEY\n");
        return 64;
    }
    if (!apm2_session_open(argv[1], argv[2], &session, &why) ||
        !apm2_lease_take(session, &wish, &lease, &why)) {
        (void)fprintf(stderr, "%s: %s\n", why.error, why.text);
        apm2_session_close(&session);
        return 1;
    }
    /* Work here, step by step. Give the token to whatever the lease protects. */
    int step = 0;
    while (step < 3 && apm2_lease_check(lease, &why))
        (void)printf("step %d, token %llu, certain for %llu ms\n", ++step,
                     (unsigned long long)apm2_held_token(lease),
                     (unsigned long long)apm2_held_left_ms(lease));
    if (step < 3)
        (void)fprintf(stderr, "%s: %s\n", why.error, why.text);
    (void)apm2_lease_release(&lease, nullptr);
    apm2_session_close(&session);
    return step < 3 ? 1 : 0;
}
