// An idle worker of the thread pool spins before it sleeps. That was a third of an idle drone's processor time, and the
// Ingress and DNS have threads of their own. The runtime reads this before its first worker starts.
if (args is ["drone", ..]) AppContext.SetData("System.Threading.ThreadPool.UnfairSemaphoreSpinLimit", 0);

Hive.Terminal.PrintableWriter.Install();
return await Hive.HiveCommandLine.RunAsync(args);
