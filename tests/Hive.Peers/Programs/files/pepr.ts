import { a, Capability, K8s, kind, PeprModule } from "pepr";
import settings from "./package.json";

const pods = new Capability({ name: "pods", description: "Labels, checks and follows pods" });
pods.When(a.Pod).IsCreated()
  .Mutate(pod => pod.SetLabel("seen-by", "pepr"))
  .Validate(pod => (pod.Raw.metadata?.name === "banned" ? pod.Deny("this name is banned") : pod.Approve()));
pods.When(a.Pod).IsCreatedOrUpdated().Reconcile(async pod => {
  const metadata = { name: pod.metadata?.name, namespace: pod.metadata?.namespace };
  await K8s(kind.ConfigMap).Apply({ metadata, data: { phase: pod.status?.phase ?? "" } });
});
new PeprModule(settings, [pods]);
