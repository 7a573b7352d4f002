using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class DamagedKeys() : Situation(
    "damaged-keys", 2, "a power cut leaves a queen's certificate and a drone's key empty")
{
    /// <summary>On a full disk, no new files could be written.</summary>
    public override bool MayBeCombined => false;

    public override Task RunAsync(Scene scene) => scene.Machine.SufferAsync(Trouble.PowerOff, async () =>
    {
        Machine machine = scene.Machine;
        foreach (string file in (string[])[$"{machine.QueenDisk}/pki/queen-{machine.Number}.crt", $"{machine.Disk}/pki/{machine.Node}.key"])
        {
            await File.Open(file, FileMode.Truncate).DisposeAsync();
        }
        await scene.LastAsync();
    });
}
