Hive.Terminal.PrintableWriter.Install();
return await Hive.HiveCommandLine.RunAsync(args);
