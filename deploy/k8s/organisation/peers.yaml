# Where other validators and clients reach this one. The metrics stay inside.
apiVersion: v1
kind: Service
metadata: {name: peers}
spec:
  type: LoadBalancer
  # Keeps the addresses of clients, by which the node tells a flooder from the others.
  externalTrafficPolicy: Local
  publishNotReadyAddresses: true # a validator needs the others to become ready
  selector: {app: apm2-node}
  ports:
    - {name: consensus, port: 9090}
    - {name: anti-entropy, port: 9091}
    - {name: clients, port: 9096}
    - {name: greeting, port: 9097}
