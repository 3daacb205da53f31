# SPDX-License-Identifier: Apache-2.0
#
# Three members, which clients reach at balsa-kv-client:2379. Set the image to the one built from the Dockerfile.
# There is no TLS here: add the TLS flags, or restrict access with a NetworkPolicy.
# Changing `replicas` does not change the cluster's membership.
apiVersion: v1
kind: Service
metadata:
  name: balsa-kv
spec:
  clusterIP: None
  # Members become ready only after they have found each other.
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: balsa-kv}
  ports:
    - {name: client, port: 2379}
    - {name: peer, port: 2380}
    - {name: metrics, port: 2381}
---
apiVersion: v1
kind: Service
metadata:
  name: balsa-kv-client
spec:
  selector: {app.kubernetes.io/name: balsa-kv}
  ports:
    - {name: client, port: 2379}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: balsa-kv
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: balsa-kv}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: balsa-kv
spec:
  serviceName: balsa-kv
  replicas: 3
  # One member alone never becomes ready.
  podManagementPolicy: Parallel
  # A rolling update would stop a second pod beside a sick one: it ignores the disruption budget.
  # After a change of the template, run rollout.sh.
  # The null removes the default that the server has given a StatefulSet of an earlier manifest.
  # Server-side apply cannot remove it, so apply this once without --server-side.
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  minReadySeconds: 10
  selector:
    matchLabels: {app.kubernetes.io/name: balsa-kv}
  template:
    metadata:
      labels: {app.kubernetes.io/name: balsa-kv}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      # A preference, so that pods still start with fewer zones, or while one is lost.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: balsa-kv}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app.kubernetes.io/name: balsa-kv}
      containers:
        - name: balsa-kv
          image: balsa-kv
          imagePullPolicy: IfNotPresent
          args:
            - --name=$(POD)
            - --listen-client-urls=http://0.0.0.0:2379
            - --listen-peer-urls=http://0.0.0.0:2380
            - --listen-metrics-urls=http://0.0.0.0:2381
            - --advertise-client-urls=http://$(POD).balsa-kv.$(NAMESPACE).svc:2379
            # The names by which clients of the JSON gateway may call; add any other name or address. gRPC and the metrics port accept any.
            - --host-whitelist=balsa-kv-client,balsa-kv-client.$(NAMESPACE),balsa-kv-client.$(NAMESPACE).svc,balsa-kv-client.$(NAMESPACE).svc.cluster.local,$(POD).balsa-kv,$(POD).balsa-kv.$(NAMESPACE).svc,$(POD).balsa-kv.$(NAMESPACE).svc.cluster.local,balsa-kv,balsa-kv.$(NAMESPACE),balsa-kv.$(NAMESPACE).svc,balsa-kv.$(NAMESPACE).svc.cluster.local,$(POD).balsa-kv.$(NAMESPACE),$(POD_IP),localhost,127.0.0.1
            - --initial-advertise-peer-urls=http://$(POD).balsa-kv.$(NAMESPACE).svc:2380
            - --initial-cluster=balsa-kv-0=http://balsa-kv-0.balsa-kv.$(NAMESPACE).svc:2380,balsa-kv-1=http://balsa-kv-1.balsa-kv.$(NAMESPACE).svc:2380,balsa-kv-2=http://balsa-kv-2.balsa-kv.$(NAMESPACE).svc:2380
          env:
            - name: POD
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: NAMESPACE
              valueFrom:
                fieldRef: {fieldPath: metadata.namespace}
            - name: POD_IP
              valueFrom:
                fieldRef: {fieldPath: status.podIP}
          ports:
            - {name: client, containerPort: 2379}
            - {name: peer, containerPort: 2380}
            - {name: metrics, containerPort: 2381}
          # Allows 30 minutes to load a large store. A member that repairs itself passes /livez.
          startupProbe:
            httpGet: {path: /livez, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 360
          livenessProbe:
            httpGet: {path: /livez, port: metrics}
            timeoutSeconds: 10
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: metrics}
            periodSeconds: 5
            timeoutSeconds: 10
          resources:
            requests: {cpu: "1", memory: 2Gi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/balsa-kv}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - {name: tmp, emptyDir: {}}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
