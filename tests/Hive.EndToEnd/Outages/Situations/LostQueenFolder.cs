using Hive.EndToEnd.Outages.Suite;
using Hive.TestKit.Racks;

namespace Hive.EndToEnd.Outages.Situations;

internal sealed class LostQueenFolder() : Situation(
    "lost-queen-folder", 3, "a queen starts without its data")
{
    /// <summary>A queen counts in no majority until it has rebuilt itself, and <see cref="Promises"/> does not know that time.</summary>
    public override bool MayBeCombined => false;

    public override Task RunAsync(Scene scene) => scene.Machine.SufferAsync(Trouble.QueenKilled, () =>
    {
        Directory.Delete(Path.Combine(scene.Machine.QueenDisk, $"queen-{scene.Machine.Number}"), recursive: true);
        return scene.LastAsync();
    });
}
