/*
 * socket_loan - lets a service listen at the address of another container.
 *
 * A node has one address, but Docker cannot reliably restart containers that share a network: it
 * starts them in any order, and gives up on those that come too early. So each has its own network,
 * and one of them lends unbound sockets to the others. A socket stays in the network in which it
 * was made. Unlike a proxy, this adds no hop and keeps the addresses of clients.
 */
#ifndef APM2_SOCKET_LOAN_H
#define APM2_SOCKET_LOAN_H

/* This variable names the lender's Unix socket. */
#define SOCKET_LOAN_VARIABLE "APM2_SOCKET_LENDER"

bool socket_loan_is_wanted(void);

/* A TCP socket that does not block: from the lender, if one is wanted. -1 and errno otherwise. */
int socket_loan_take(int family);

/* Lends sockets at `path` for ever. Returns errno if it cannot. */
int socket_loan_serve(const char *path);

#endif
