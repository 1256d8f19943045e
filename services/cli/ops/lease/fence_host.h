/*
 * fence_host - tells whether two users of a directory are on one host.
 *
 * A lock is reliable among the processes of one kernel, so all containers of a host count as that
 * host, whatever their names. After a reboot, only a name that lasts can show that it is the same.
 */
#ifndef APM2_CLI_FENCE_HOST_H
#define APM2_CLI_FENCE_HOST_H

#define FENCE_HOST_TEXT_BYTES 160u

struct fence_host {
    char boot[FENCE_HOST_TEXT_BYTES]; /* the kernel's boot id; "": not known */
    char name[FENCE_HOST_TEXT_BYTES]; /* $APM2_FENCE_HOST, or host name and machine id; "": none */
    char network[FENCE_HOST_TEXT_BYTES]; /* how it reaches the directory, as "NFS"; "": locally */
};

/* This host, as a user of the open file. */
struct fence_host fence_host_of(int fd);

/* Can a lock keep the two apart? A local disk that has moved to another host has only one user. */
bool fence_host_may_follow(const struct fence_host *host, const struct fence_host *earlier);

#endif
