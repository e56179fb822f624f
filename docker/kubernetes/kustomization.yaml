# Name your copy of the image here, then type: kubectl apply -k docker/kubernetes
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - millrace.yaml
images:
  - name: millrace
    newName: millrace
    newTag: 0.9.0
